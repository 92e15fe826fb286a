#include "wire/invitation_text.h"

#include <gtest/gtest.h>

namespace hearsay::wire {

TEST(InvitationText, its_places_survive_and_release_0_4_finds_its_part) {
  InvitationSecret invitation{parse_address("10.0.0.1:7946").value(), {1}, {2}};
  const std::string plain = invitation_text(invitation);
  EXPECT_TRUE(plain.starts_with("hs1-"));
  for (const std::string place : {"10.0.0.2:7946", "[fd00::1]:7946", "hearsay.example", "a"}) {
    invitation.places.push_back(place);
    const std::string text = invitation_text(invitation);
    EXPECT_EQ(text.substr(text.find("hs1-")), plain);
    EXPECT_EQ(read_invitation("hearsay join --invitation '" + text + "'\r\n").value().places, invitation.places);
    for (std::size_t i = 4; i < text.size(); ++i) EXPECT_FALSE(read_invitation(std::string(text).erase(i, 1))) << i;
  }
}

}  // namespace hearsay::wire
