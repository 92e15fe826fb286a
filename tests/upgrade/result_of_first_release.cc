// Uses Result as programs could in release 0.1, where it was tl::expected. Exits with 0 if all values arrive.
#include <hearsay/result.h>

#include <memory>

using hearsay::Errc;
using hearsay::Error;
using hearsay::Result;

int main() {
  const Result<int> failed = tl::make_unexpected(Error{Errc::io, "disk", ""});
  const tl::expected<int, Error> copied = failed;
  const tl::expected<void, Error> refused = hearsay::fail(Errc::refused, "no");
  const Result<void> returned = refused;
  const tl::expected<bool, Error> no = Result<bool>(false);
  const Result<bool> still_no = no;
  const tl::expected<std::unique_ptr<int>, Error> moved = Result<std::unique_ptr<int>>(std::make_unique<int>(7));
  const bool has_errors = copied.error().cause == "disk" && returned.error().code == Errc::refused;
  return has_errors && !still_no.value() && **moved == 7 ? 0 : 1;
}
