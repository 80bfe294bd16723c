// SPDX-License-Identifier: Apache-2.0
#include "skerry/grpc/validate.h"

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <google/protobuf/compiler/parser.h>
#include <google/protobuf/dynamic_message.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>
#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include "signup.skerry.h"

#include "skerry/async/runtime.h"
#include "skerry/base/internal/field_errors.h"
#include "skerry/grpc/client.h"
#include "skerry/grpc/open.h"
#include "skerry/grpc/rest/json_schema.h"
#include "skerry/grpc/server.h"
#include "skerry/grpc/wire/status_details.h"
#include "skerry/http/client.h"
#include "skerry/http/routes.h"
#include "skerry/http/server.h"

namespace skerry::grpc {
namespace {

namespace pb = google::protobuf;
using signup::Account;
using signup::SignupService;

template <class T>
std::string problem_of(const Result<T>& result) {
  return result ? "" : result.error().message();
}

/// A message type M, compiled from the text of its body.
class TypeFromText {
 public:
  explicit TypeFromText(const std::string& body) {
    std::string text = "syntax = 'proto3'; import 'buf/validate/validate.proto';";
    for (const char* name : {"any", "duration", "field_mask", "timestamp", "wrappers"}) {
      text += fmt::format("import 'google/protobuf/{}.proto';", name);
    }
    text += "enum E { A = 0; B = 1; } message M {" + body + "}";
    pb::io::ArrayInputStream input(text.data(), static_cast<int>(text.size()));
    pb::io::Tokenizer tokens(&input, nullptr);
    pb::FileDescriptorProto file;
    file.set_name("m.proto");
    SKERRY_CHECK(pb::compiler::Parser().Parse(&tokens, &file) && pool_.BuildFile(file) != nullptr, body.c_str());
  }
  TypeFromText(std::string_view type, std::string_view rules)
      : TypeFromText(fmt::format("{} x = 1 [(buf.validate.field) = {{{}}}];", type, rules)) {}

  std::string problem(const std::string& text) const {
    pb::DynamicMessageFactory factory;
    const std::unique_ptr<pb::Message> message(factory.GetPrototype(pool_.FindMessageTypeByName("M"))->New());
    EXPECT_TRUE(pb::TextFormat::ParseFromString(text, message.get())) << text;
    return problem_of(validate_message(*message));
  }
  std::string schema() const {
    return boost::json::serialize(JsonSchemas(Comments()).of_field(*pool_.FindFieldByName("M.x")));
  }

 private:
  pb::DescriptorPool pool_{pb::DescriptorPool::generated_pool()};
};

TEST(GrpcValidate, each_rule_accepts_and_refuses) {
  const std::vector<std::array<std::string, 5>> cases{
      {"int32", "int32 {gt: 0, lte: 5}", "5", "0", "more than 0 and at most 5"},
      {"sint64", "sint64 {gte: 9, lt: 2}", "1", "2", "at least 9 or less than 2"},
      {"uint64", "uint64 {lt: 18446744073709551615}", "0xfffffffffffffffe", "0xffffffffffffffff",
       "less than 18446744073709551615"},
      {"float", "float {lte: 0.1}", "0.1", "nan", "at most 0.1"},
      {"double", "double {finite: true}", "1", "inf", "a finite number"},
      {"bool", "bool {const: true}", "true", "false", "true"},
      {"E", "enum {defined_only: true}", "B", "7", "a value of E"},
      {"E", "enum {not_in: 0}", "B", "A", "none of A"},
      {"string", "string {len: 1, email: false}", "'é'", "'ab'", "1 character"},
      {"string", "string {max_bytes: 1}", "'a'", "'é'", "at most 1 byte"},
      {"string", "string {pattern: 'b+'}", "'abc'", "'ac'", "a match of b+"},
      {"string", "string {suffix: 'a', not_contains: 'b'}", "'ca'", "'ab'",
       R"(the suffix "a", and expected a value without "b")"},
      {"string", "string {min_len: 2} ignore: IGNORE_IF_ZERO_VALUE", "''", "'a'", "at least 2 characters"},
      {"string", "required: true", "'a'", "''", "a value"},
      {"string", "string {hostname: true}", "'a.example.'", "'a.1'", "a host name"},
      {"string", "string {ip: true}", "'::1%lo'", "'127.0.0.01'", "an IP address"},
      {"string", "string {ip_prefix: true}", "'10.128.0.0/9'", "'10.128.0.0/8'", "an IP network"},
      {"string", "string {host_and_port: true}", "'[::1]:65535'", "'a:65536'", "a host and a port"},
      {"string", "string {uri: true}", "'a://u@[::1]:1/b?c#d'", "'a://[:1]'", "a URI"},
      {"string", "string {uri_ref: true}", "'../%ff'", "'//%ff'", "a URI or a relative reference"},
      {"string", "string {well_known_regex: 1, strict: false}", "'a b'", R"('a\n')", "an HTTP header name"},
      {"bytes", R"(bytes {prefix: '\xff'})", R"('\xffz')", "'z'", R"(the prefix \xff)"},
      {"repeated double", "repeated {unique: true}", "[nan, 1, nan]", "[1, 2, 1]", "no duplicates"},
      {"map<int32, E>", "map {min_pairs: 1}", "{key: 1}", "[]", "at least 1 item"},
      {"google.protobuf.Int32Value", "int32 {in: [1, 2]}", "{value: 2}", "{}", "one of 1, 2"},
      {"google.protobuf.Any", "any {in: 'a/B'}", "{type_url: 'a/B'}", "{}", R"(one of "a/B")"},
      {"google.protobuf.Duration", "duration {lt {seconds: 1}}", "{nanos: 9}", "{nanos: 2000000000}", "less than 1s"},
      {"google.protobuf.Timestamp", "timestamp {gt_now: true}", "{seconds: 99999999999}", "{}", "a future time"},
      {"google.protobuf.FieldMask", "field_mask {in: 'a'}", "{paths: 'a.b'}", "{paths: 'ab'}", R"(only paths in "a")"},
  };
  for (const auto& [field, rules, good, bad, expected] : cases) {
    const TypeFromText type(field, rules);
    EXPECT_EQ(type.problem("x: " + good), "") << rules;
    EXPECT_EQ(type.problem("x: " + bad), "x: expected " + expected);
  }
}

TEST(GrpcValidate, oneofs_count_the_fields_that_are_set) {
  const TypeFromText real("oneof o { option (buf.validate.oneof).required = true; bool a = 1; bool b = 2; }");
  EXPECT_EQ(real.problem("a: false"), "");
  EXPECT_EQ(real.problem(""), "o: expected one of a, b");
  const TypeFromText listed(
      "option (buf.validate.message).oneof = {fields: ['a', 'b']};"
      "int32 a = 1 [(buf.validate.field).int32.gt = 0]; int32 b = 2;");
  EXPECT_EQ(listed.problem("b: 1"), "");
  EXPECT_EQ(listed.problem("a: 1 b: 1"), "a: expected only one of a, b");
}

TEST(GrpcValidate, rules_that_cannot_be_checked_are_refused) {
  EXPECT_EQ(TypeFromText("int64", "int32 {gt: 0}").problem(""), "M.x: expected int64 rules, not int32 rules");
  EXPECT_TRUE(TypeFromText("string", "string {pattern: '('}").problem("").starts_with("M.x: the pattern"));
  EXPECT_TRUE(TypeFromText("repeated E", "repeated {items {cel_expression: 'true'}}").problem("").contains("'cel_"));
  EXPECT_TRUE(TypeFromText("option (buf.validate.message).cel = {};").problem("").starts_with("M: the rule 'cel'"));
}

TEST(GrpcValidate, every_invalid_field_is_listed_with_its_path) {
  Account account;
  Account& other = (*account.mutable_friends())["a"];
  other.set_email("a@example.com");
  other.add_tags("long");
  const Result<> valid = grpc::validate_message(account);
  ASSERT_EQ(problem_of(valid), R"(email: expected a value; friends["a"].tags[0]: expected at most 3 characters)");
  EXPECT_EQ(valid.error().code(), Code::kInvalidArgument);
  const auto details = internal::status_details(valid.error());
  EXPECT_EQ(details.back().type, "google.rpc.BadRequest");
  EXPECT_TRUE(details.back().value.starts_with("\n\031\n\005email\022\020expected a value\n"));
}

TEST(GrpcValidate, schemas_show_the_rules) {
  JsonSchemas schemas{Comments()};
  schemas.of_message(*Account::descriptor());
  EXPECT_EQ(std::move(schemas).take().at("signup.Account"), boost::json::parse(R"({
    "type": "object", "required": ["email"], "properties": {
      "email": {"type": "string", "format": "email"},
      "age": {"type": "integer", "format": "int32", "minimum": 18, "maximum": 150, "exclusiveMaximum": true},
      "tags": {"type": "array", "uniqueItems": true, "items": {"type": "string", "maxLength": 3}},
      "friends": {"type": "object", "additionalProperties": {"$ref": "#/components/schemas/signup.Account"}}}})"));
  EXPECT_EQ(TypeFromText("E", "enum {in: 1}").schema(), R"({"type":"string","enum":["B"]})");
  EXPECT_EQ(TypeFromText("int32", "int32 {gt: 5, lt: 1}").schema(), R"({"type":"integer","format":"int32"})");
  EXPECT_EQ(TypeFromText("string", "string {min_len: 2} ignore: IGNORE_IF_ZERO_VALUE").schema(),
            R"({"type":"string","anyOf":[{"minLength":2},{"enum":[""]}]})");
}

struct Signup final : SignupService {
  Task<Account> Create(Account request) override { co_return request; }
  Task<> Watch(Account request, Sender<Account> responses) override { co_await responses.send(request); }
  Task<Account> Import(Receiver<Account> requests) override {
    // The error must remain for a method that tries again.
    EXPECT_FALSE(co_await requests.receive().result());
    co_return (co_await requests.receive()).value_or(Account());
  }
  Task<> Sync(Receiver<Account> requests, Sender<Account> responses) override {
    while (auto request = co_await requests.receive()) co_await responses.send(*request);
  }
};

/// Runs the body with an in-process client and with a network client.
void run_signup(const std::function<Task<>(Scope&, SignupService&, std::string address)>& body) {
  Runtime runtime({.workers = 1});
  const Result<> outcome = runtime.run([&]() -> Task<> {
    Server app;
    app.serve<SignupService>(std::make_shared<Signup>());
    http::Routes routes;
    app.add_routes(routes);
    http::Server server([&](http::Request request) {
      return app.accepts(request) ? app.handle(std::move(request)) : routes.handle(std::move(request));
    });
    const std::string address = (co_await server.listen(*net::Address::from_ip("127.0.0.1", 0))).to_string();
    for (const bool local : {true, false}) {
      const std::shared_ptr<SignupService> client =
          local ? app.local_client<SignupService>() : make_client<SignupService>(Channel::create(address));
      const Result<> ended = co_await with_scope([&](Scope& scope) { return body(scope, *client, address); }).result();
      EXPECT_EQ(problem_of(ended), "");
    }
    co_await server.stop(std::chrono::seconds(10));
  });
  EXPECT_EQ(problem_of(outcome), "");
}

TEST(GrpcValidate, every_kind_of_method_receives_only_valid_requests) {
  run_signup([](Scope& scope, SignupService& client, std::string) -> Task<> {
    const std::string refusal = "email: expected a value";
    Account good;
    good.set_email("a@example.com");
    EXPECT_EQ((co_await client.Create(good)).email(), good.email());
    EXPECT_EQ(problem_of(co_await client.Create({}).result()), refusal);
    auto accepted = open(scope, client, &SignupService::Watch, good);
    EXPECT_TRUE(co_await accepted.receive());
    EXPECT_FALSE(co_await accepted.receive());
    auto refused = open(scope, client, &SignupService::Watch, Account());
    EXPECT_EQ(problem_of(co_await refused.receive().result()), refusal);
    auto upload = open(scope, client, &SignupService::Import);
    co_await upload.requests.send({});
    upload.requests.close();
    EXPECT_EQ(problem_of(co_await upload.response.receive().result()), refusal);
    auto sync = open(scope, client, &SignupService::Sync);
    co_await sync.requests.send(good);
    EXPECT_TRUE(co_await sync.responses.receive());
    co_await sync.requests.send({});
    EXPECT_EQ(problem_of(co_await sync.responses.receive().result()), refusal);
  });
}

TEST(GrpcValidate, a_long_list_is_cut_so_that_it_reaches_the_client) {
  run_signup([](Scope&, SignupService& client, std::string) -> Task<> {
    for (const auto& [key_bytes, listed] : {std::pair(0, 20U), {14, 20U}, {5000, 5U}}) {
      Account account;
      for (int i = 10; i < 50; ++i) (*account.mutable_friends())[std::to_string(i) + std::string(key_bytes, 'k')];
      const Result<Account> created = co_await client.Create(account).result();
      EXPECT_TRUE(problem_of(created).ends_with("further fields were not checked"));
      if (created) continue;
      EXPECT_EQ(skerry::internal::field_errors(created.error()).size(), listed);
      EXPECT_EQ(created.error().details().size(), listed + 1);
    }
  });
}

TEST(GrpcValidate, rest_json_connect_and_grpc_web_are_checked) {
  run_signup([](Scope&, SignupService&, std::string address) -> Task<> {
    const std::string method = "/signup.SignupService/Create";
    const std::vector<std::array<std::string, 4>> calls{
        {"/accounts", "application/json", "{}", "INVALID_ARGUMENT"},
        {method, "application/json", "{}", "INVALID_ARGUMENT"},
        {method, "application/proto", "", "google.rpc.BadRequest"},
        {method, "application/grpc-web", std::string(5, '\0'), "email: expected a value"}};
    http::Client client;
    for (const auto& [path, type, body, expected] : calls) {
      http::Request request;
      request.method = "POST";
      request.scheme = "http";
      request.authority = address;
      request.target = path;
      EXPECT_TRUE(request.headers.add("content-type", type));
      request.body = http::Body(body);
      http::Response response = co_await client.send(std::move(request));
      std::string text = co_await response.body.read_all(4096);
      text += response.headers.get("grpc-message").value_or("");
      EXPECT_TRUE(text.contains(expected) && text.contains("email: expected a value")) << text;
    }
  });
}

}  // namespace
}  // namespace skerry::grpc
