// More members come and go than the records have room for. Large roles make that take only some hundreds.
#include <gmock/gmock.h>

#include "membership/engine/secrets.h"
#include "membership/trust/records.h"
#include "sim/driver/toy_seal.h"
#include "sim/forgery/thief.h"
#include "sim/tests/theft/identity_cluster.h"
#include "wire/encoded.h"
#include "wire/identity_messages.h"
#include "wire/memberlist.h"

namespace hearsay::crowded_records_test {

using namespace std::chrono_literals;
using testing::HasSubstr;

class CrowdedRecords : public sim::IdentityCluster {
 protected:
  // With the admitter's key, for members that never run. Real ones would each copy all records.
  void admit(std::size_t first, std::size_t count, const MemberRole& role) {
    sim::Thief admitter(crypto, aead, nonces, cluster.node(0).read(ReadIdentityFile{}));
    for (std::size_t number = first; number < first + count; ++number) {
      const std::string name = "job-" + std::to_string(number);
      const IdentityKey secret = crypto.hash(as_bytes(name));
      wire::Record certificate{
          .subject = {crypto.signing_key(secret), crypto.exchange_key(secret)}, .name = name, .role = role};
      certificate.number = admitter.keys.records.last_number_of(admitter.keys.own().signing) + 1;
      certificate.invitation = admitter.keys.records.invitations().at(0);
      const auto entry = admitter.keys.issue(certificate);
      ASSERT_TRUE(entry) << name << ": " << name_of(entry.error());
      const wire::IdentityNews news{(*entry)->bytes};
      cluster.intrude(1, sim::address_of(0),
                      admitter.seal("n1", cluster.node(1).read(engine::ReadLinkKey{}),
                                    wire::encoded(wire::User{wire::identity_payload(news)})));
    }
  }

  sim::ToyAead aead;
  sim::SeededNonces nonces{base::Rng(1)};
};

TEST_P(CrowdedRecords, those_that_have_been_missing_for_the_longest_make_room) {
  found();
  const std::string invitation = ask(0, Invite{.name = "*", .uses = 1000, .lasts = 24h}).text;
  for (sim::Place place = 1; place < 3; ++place) add(invitation);
  cluster.run_for(10s);
  cluster.command(2, Leave{CommandId{}});
  cluster.run_for(5s);
  cluster.crash(2);

  constexpr std::size_t kPermissions = 60, kPermissionBytes = 250;
  MemberRole role{"large", {}};
  for (std::size_t number = 0; number < kPermissions; ++number)
    role.write.push_back("kv:" + std::to_string(number) + std::string(kPermissionBytes, 'k'));
  const std::size_t members = trust::kCertificateBytesMax / (kPermissions * kPermissionBytes) + 10;
  constexpr std::size_t kAtOnce = 80;
  for (std::size_t first = 0; first < members; first += kAtOnce) {
    admit(first, kAtOnce, role);
    cluster.run_for(90s);
  }

  const sim::Place newcomer = add(invitation);
  cluster.run_for(20s);
  for (const sim::Place place : {sim::Place{0}, newcomer}) {
    EXPECT_THAT(valid_at(place), testing::Not(HasSubstr("job-0")));
    EXPECT_THAT(valid_at(place), HasSubstr("job-" + std::to_string(members - 1)));
    // n2 has been gone for longer, but the missing members may have its writes, and need its certificate for them.
    EXPECT_THAT(valid_at(place), HasSubstr("n0n1n2n3"));
  }
}

INSTANTIATE_TEST_SUITE_P(Seeds, CrowdedRecords, testing::Values(1));

}  // namespace hearsay::crowded_records_test
