// Lists in text for people.
#pragma once

#include <cstddef>
#include <string>

namespace hearsay::base {

// All items: "n2", "n2, n5 and n9".
template <class Texts>
std::string in_words(const Texts& texts) {
  std::string out;
  for (std::size_t i = 0; i < texts.size(); ++i)
    out += (i == 0 ? "" : i + 1 < texts.size() ? ", " : " and ") + std::string(texts[i]);
  return out;
}

// The first few of many items: "n3, n4, n5, n6, n7 and 7 more". `texts` is a vector of strings or views.
template <class Texts>
std::string listed(const Texts& texts, std::size_t shown = 5) {
  std::string out;
  for (std::size_t i = 0; i < texts.size() && i < shown; ++i) out += (i == 0 ? "" : ", ") + std::string(texts[i]);
  if (texts.size() > shown) out += " and " + std::to_string(texts.size() - shown) + " more";
  return out;
}

}  // namespace hearsay::base
