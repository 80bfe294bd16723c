// SPDX-License-Identifier: Apache-2.0
//
// The errors of the etcd v3 API. Clients recognise most of them by their exact text as well as by their code (the Go
// client maps errors by description), so code and text are part of the protocol (etcd API reference, rpctypes).
#pragma once

#include "skerry/base/error.h"

namespace skerry::platform::etcd::errors {

Error compacted();
Error future_revision();
Error no_space();
Error too_many_requests();
Error empty_key();
Error key_not_found();
Error value_provided();
Error lease_provided();
Error too_many_operations();
Error duplicate_key();
Error invalid_sort_option();
Error request_too_large();
Error lease_not_found();
Error lease_exists();
Error lease_ttl_too_large();
Error auth_not_enabled();
Error auth_failed();
Error auth_old_revision();
Error invalid_auth_token();
Error invalid_auth_management();
Error permission_denied();
Error permission_not_given();
Error permission_not_granted();
Error root_user_missing();
Error root_role_missing();
Error user_name_empty();
Error user_exists();
Error user_not_found();
Error user_without_password();
Error role_name_empty();
Error role_exists();
Error role_not_found();
Error role_not_granted();
Error member_not_found();
Error invalid_member_urls();
Error not_enough_started_members();
Error only_learners_can_be_promoted();
Error bad_leader_transferee();
Error wrong_downgrade_version_format();
Error invalid_downgrade_version();
/// Not an etcd error: this server is a single member and cannot add others.
Error single_member();
Error corrupt();
Error stopped();
Error timeout();

}  // namespace skerry::platform::etcd::errors
