// SPDX-License-Identifier: Apache-2.0
#include "platform/etcd/protocol/errors.h"

namespace skerry::platform::etcd::errors {

Error compacted() { return Error::out_of_range("etcdserver: mvcc: required revision has been compacted"); }
Error future_revision() { return Error::out_of_range("etcdserver: mvcc: required revision is a future revision"); }
Error no_space() { return Error::resource_exhausted("etcdserver: mvcc: database space exceeded"); }
Error too_many_requests() { return Error::resource_exhausted("etcdserver: too many requests"); }
Error empty_key() { return Error::invalid_argument("etcdserver: key is not provided"); }
Error key_not_found() { return Error::invalid_argument("etcdserver: key not found"); }
Error value_provided() { return Error::invalid_argument("etcdserver: value is provided"); }
Error lease_provided() { return Error::invalid_argument("etcdserver: lease is provided"); }
Error too_many_operations() { return Error::invalid_argument("etcdserver: too many operations in txn request"); }
Error duplicate_key() { return Error::invalid_argument("etcdserver: duplicate key given in txn request"); }
Error invalid_sort_option() { return Error::invalid_argument("etcdserver: invalid sort option"); }
Error request_too_large() { return Error::invalid_argument("etcdserver: request is too large"); }
Error lease_not_found() { return Error::not_found("etcdserver: requested lease not found"); }
Error lease_exists() { return Error::failed_precondition("etcdserver: lease already exists"); }
Error lease_ttl_too_large() { return Error::out_of_range("etcdserver: too large lease TTL"); }
Error auth_not_enabled() { return Error::failed_precondition("etcdserver: authentication is not enabled"); }
Error auth_failed() {
  return Error::invalid_argument("etcdserver: authentication failed, invalid user ID or password");
}
Error auth_old_revision() { return Error::invalid_argument("etcdserver: revision of auth store is old"); }
Error invalid_auth_token() { return Error::unauthenticated("etcdserver: invalid auth token"); }
Error invalid_auth_management() { return Error::invalid_argument("etcdserver: invalid auth management"); }
Error permission_denied() { return Error::permission_denied("etcdserver: permission denied"); }
Error permission_not_given() { return Error::invalid_argument("etcdserver: permission not given"); }
Error permission_not_granted() {
  return Error::failed_precondition("etcdserver: permission is not granted to the role");
}
Error root_user_missing() { return Error::failed_precondition("etcdserver: root user does not exist"); }
Error root_role_missing() { return Error::failed_precondition("etcdserver: root user does not have root role"); }
Error user_name_empty() { return Error::invalid_argument("etcdserver: user name is empty"); }
Error user_exists() { return Error::failed_precondition("etcdserver: user name already exists"); }
Error user_not_found() { return Error::failed_precondition("etcdserver: user name not found"); }
// etcd has no code for this one and sends it as it is.
Error user_without_password() {
  return Error::unknown("auth: authentication failed, password was given for no password user");
}
Error role_name_empty() { return Error::invalid_argument("etcdserver: role name is empty"); }
Error role_exists() { return Error::failed_precondition("etcdserver: role name already exists"); }
Error role_not_found() { return Error::failed_precondition("etcdserver: role name not found"); }
Error role_not_granted() { return Error::failed_precondition("etcdserver: role is not granted to the user"); }
Error member_not_found() { return Error::not_found("etcdserver: member not found"); }
Error invalid_member_urls() { return Error::invalid_argument("etcdserver: given member URLs are invalid"); }
Error not_enough_started_members() {
  return Error::failed_precondition("etcdserver: re-configuration failed due to not enough started members");
}
Error only_learners_can_be_promoted() {
  return Error::failed_precondition("etcdserver: can only promote a learner member");
}
Error bad_leader_transferee() { return Error::failed_precondition("etcdserver: bad leader transferee"); }
Error wrong_downgrade_version_format() {
  return Error::invalid_argument("etcdserver: wrong downgrade target version format");
}
Error invalid_downgrade_version() { return Error::invalid_argument("etcdserver: invalid downgrade target version"); }
Error single_member() {
  return Error::unimplemented(
      "etcdserver: this server is a single member without peers; to have more, move the data to an etcd cluster with "
      "`etcdctl snapshot save` and `etcdctl snapshot restore`");
}
Error corrupt() { return Error::data_loss("etcdserver: corrupt cluster"); }
Error stopped() { return Error::unavailable("etcdserver: server stopped"); }
Error timeout() { return Error::unavailable("etcdserver: request timed out"); }

}  // namespace skerry::platform::etcd::errors
