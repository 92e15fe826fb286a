// Roles and tokens.
#pragma once

#include "api/types/common.h"

namespace hearsay::api {

HEARSAY_STRUCT(Access, "What the caller may do.",
  (bool, change, "Whether it may do everything."),
  (List<Text>, roles, "The roles of its token, or else of its user."),
  (List<Text>, read, "What it may read, beside what it may write."),
  (List<Text>, write, "What it may write."),
  (Text, token_id, "The ID of its token, if that was created on this agent.", kOmitEmpty));

HEARSAY_STRUCT(Role, "An `[[access_role]]` of the agent's configuration.",
  (Text, name, "Its name."),
  (List<Text>, read, "What it may read."),
  (List<Text>, write, "What it may write."),
  (List<Text>, users, "The users of the agent's machine that have it."),
  (List<Text>, groups, "The groups whose users have it."),
  (List<Text>, token_files, "Files with tokens that have it."));

HEARSAY_STRUCT(Token, "A token that was created on this agent.",
  (Text, id, "Its ID, which is a part of the token and no secret."),
  (Text, role, "Its role."),
  (Text, description, "What it is for."),
  (Text, created, "When it was created."));

HEARSAY_STRUCT(TokenList, "The roles and tokens of this agent.",
  (List<Role>, roles, "As configured."),
  (List<Token>, tokens, "Oldest first."),
  (List<Text>, warnings, "Sentences for people."));

HEARSAY_STRUCT(TokenRequest, "A new token.",
  (Text, role, "The name of an `[[access_role]]` in this agent's configuration."),
  (Text, description, "What it is for, in up to 200 bytes.", kOmitEmpty));

HEARSAY_STRUCT(TokenCreated, "A new token with its secret.",
  (Text, token, "The token. The agent keeps only its hash, and cannot show it again."),
  (Token, about, "", kInline),
  (List<Text>, warnings, "Sentences for people."));

HEARSAY_STRUCT(TokenId, "Selects one token.",
  (Text, id, "The ID of a token.", kInPath));

}  // namespace hearsay::api
