#include "cluster/identities.h"

#include "runtime/net/identity_crypto.h"
#include "runtime/net/seal.h"
#include "services/identity/file.h"

namespace hearsay::bench {

std::vector<Bytes> make_identities(std::size_t nodes) {
  net::OpenSslAead aead;
  net::SystemNonces nonces;
  trust::Keys keys(net::openssl_identity(), aead, nonces);
  keys.make_own();
  Bytes root(sizeof(IdentityKey));
  base::ByteWriter(root).raw(keys.own().signing);
  keys.set_root(root);
  std::vector<trust::SecretKeys> secrets;
  for (Index index = 0; index < nodes; ++index) {
    trust::Keys its(keys.crypto, aead, nonces);
    its.make_own();
    secrets.push_back(its.secrets());
    keys.issue({.subject = its.own(), .name = name_of(index), .admits = index == 0});
  }
  keys.issue({.kind = wire::Record::Kind::requirement});
  std::vector<Bytes> files;
  for (const trust::SecretKeys& secret : secrets) {
    keys.set_own(secret);
    files.push_back(services::identity::write_file(keys));
  }
  return files;
}

}  // namespace hearsay::bench
