// Identities, invitations and revocations.
#pragma once

#include "api/types/common.h"

namespace hearsay::api {

HEARSAY_STRUCT(Identity, "The certificate of a member.",
  (Text, name, "The member."),
  (Text, key, "The first 16 hexadecimal digits of its public key."),
  (Text, role, "Its role."),
  (List<Text>, write, "What it may write."),
  (bool, admitter, "Whether it can invite and revoke."),
  (bool, revoked, "Whether it is shut out."),
  (Text, issuer, "The admitter that has signed it. Empty: an owner."),
  (Text, invitation, "The ID of the invitation that it has used, if any."),
  (bool, retired, "Whether it is shut out because it was gone for long.", kOmitEmpty),
  (bool, stolen, "Whether it was revoked as stolen, so that its signatures prove nothing.", kOmitEmpty));

HEARSAY_STRUCT(Invitation, "An invitation that can still be used.",
  (Text, id, "Its ID, which is no secret."),
  (Text, name, "The name or pattern that it is for."),
  (Text, role, "The role that it gives."),
  (List<Text>, write, "What that role may write."),
  (Count, uses_left, "How many members can still use it."),
  (Text, expires, "When it ends, by the admitter's clock."),
  (Text, invitation, "The secret, `hs1-...` or `hs2-...`. It is shown only once.", kOmitEmpty),
  (Text, issuer, "The admitter that has made it.", kOmitEmpty));

HEARSAY_STRUCT(IdentityList, "The identities that this agent knows.",
  (bool, required, "Whether the cluster has stopped using its shared key."),
  (Text, own_key, "The key of this member. Empty: it has no identity."),
  (List<Text>, owners, "The public keys of the owners."),
  (List<Identity>, members, "By name."),
  (List<Invitation>, invitations, "Those that can still be used."),
  (List<Text>, warnings, "What needs attention."),
  (List<Text>, outdated, "The members that run release 0.4.", kOmitEmpty),
  (List<Text>, waiting_protections, "What does not hold on those members until they are upgraded.", kOmitEmpty));

HEARSAY_STRUCT(IdentityRecords, "What an owner needs in order to check a change. All fields are in base64.",
  (Text, root, "The key of the first admitter, and those of the first owners."),
  (List<Text>, records, "The signed records, each after those that it builds on."),
  (Text, application, "This member's name and public keys, signed by itself."));

HEARSAY_STRUCT(OwnerSignature, "Makes a change in an owner's name.",
  (Text, owner, "An owner's public key, in base64.", kOmitEmpty),
  (Text, signature, "Its signature of `to_sign` from the same request without one, in base64.", kOmitEmpty));

HEARSAY_STRUCT(IdentityInit, "The owners of the cluster.",
  (OwnerSignature, by, "", kInline),
  (List<Text>, other_owners, "The public keys of further owners.", kOmitEmpty),
  (bool, replace, "Begin again, and forget the earlier owners and identities.", kOmitEmpty));

HEARSAY_STRUCT(CertifyRequest, "Another certificate for a member.",
  (Text, member, "Its name or key."),
  (Text, role, "`full`, or an `[[access_role]]` of this agent.", kOmitEmpty),
  (bool, admitter, "Instead of `role`: let it invite and revoke. This needs an owner.", kOmitEmpty),
  (OwnerSignature, by, "", kInline),
  (WaitFor, waiting, "", kInline),
  (List<Text>, write, "The permissions of `role`, which then need not be configured.", kOmitEmpty),
  (Count, nonce,
   "A random number from 1 to 2^63 - 1, the same in both requests of an owner. It tells a restriction "
   "from an equal one that was lifted. Without it, or with 0, the agent picks it, and must be up for the second request.", kOmitEmpty));

HEARSAY_STRUCT(RevokeRequest, "A member to shut out.",
  (Text, member, "Its name or key."),
  (OwnerSignature, by, "", kInline),
  (WaitFor, waiting, "", kInline),
  (bool, stolen, "Somebody else may have its key: its signatures prove no writes, and those of an admitter no further records.", kOmitEmpty));

HEARSAY_STRUCT(OwnerChange, "An owner to add or remove.",
  (Text, key, "Its public key, in base64."),
  (bool, remove, "Remove it.", kOmitEmpty),
  (bool, stolen, "With `remove`: refuse all its records that this agent lacks.", kOmitEmpty),
  (OwnerSignature, by, "", kInline),
  (WaitFor, waiting, "", kInline));

HEARSAY_STRUCT(IdentityChange, "A change is saved, or waits for its owner's signature.",
  (Text, to_sign, "Nothing has changed yet: sign these bytes (base64) with Ed25519.", kOmitEmpty),
  (Optional<WaitResult>, wait, "With `wait`: how the waiting ended.", kOmitEmpty));

HEARSAY_STRUCT(Adopted, "The members have been visited.",
  (List<Text>, missing, "Those without an identity, each with the reason."));

HEARSAY_STRUCT(InviteRequest, "Who may join.",
  (Text, name, "A name, or a pattern with `*` and `?`."),
  (Text, role, "`full`, or an `[[access_role]]` of this agent."),
  (Count, uses, "How many members can use it. Default: 1.", kOmitEmpty, range(1, 1'000'000)),
  (Count, ttl_ms, "How long it is valid. Default: 15 minutes.", kOmitEmpty, range(1000, 315'360'000'000)),
  (bool, replace, "Its use revokes the member that has the name; with a pattern, only a failed one.", kOmitEmpty),
  (Text, address, "`IP[:PORT]` of this agent for the newcomer, or a DNS name of any members.", kOmitEmpty));

HEARSAY_STRUCT(InvitationId, "Names an invitation.",
  (Text, id, "Its ID.", kInPath));

HEARSAY_STRUCT(InvitedJoin, "An invitation for this agent.",
  (Text, invitation, "The text from `hearsay invite`."));

}  // namespace hearsay::api
