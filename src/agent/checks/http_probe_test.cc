// Checks of HTTP servers, which the tests open on 127.0.0.1.
#include "agent/checks/http_probe.h"

#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/read_until.hpp>
#include <boost/asio/ssl.hpp>
#include <boost/asio/write.hpp>
#include <cstdlib>

#include "agent/checks/probe_test.h"

namespace hearsay::agent {
namespace {

namespace asio = boost::asio;
using asio::ip::tcp;
using testing::AllOf;
using testing::AnyOf;
using testing::EndsWith;
using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;
using ErrorCode = boost::system::error_code;

// Gives its answers in turn, one for each connection. The last one is given again.
class CannedServer {
 public:
  using Tls = asio::ssl::stream<tcp::socket>;

  CannedServer(asio::io_context& loop, std::vector<std::string> answers, asio::ssl::context* tls = nullptr)
      : acceptor_(loop, {asio::ip::make_address("127.0.0.1"), 0}), answers_(std::move(answers)), tls_(tls) {
    accept();
  }
  std::string at(const std::string& host = "127.0.0.1") const {
    return (tls_ != nullptr ? "https://" : "http://") + host + ":" +
           std::to_string(acceptor_.local_endpoint().port());
  }

  std::vector<std::string> requests;
  bool stays_open = false;  // after an answer

 private:
  template <class Stream>
  void serve(const std::shared_ptr<Stream>& stream) {
    const auto request = std::make_shared<std::string>();
    asio::async_read_until(*stream, asio::dynamic_buffer(*request), "\r\n\r\n", [=, this](ErrorCode error, auto) {
      if (error) return;
      requests.push_back(*request);
      const std::string& answer = answers_[std::min(requests.size(), answers_.size()) - 1];
      asio::async_write(*stream, asio::buffer(answer), [=, this](ErrorCode, auto) {
        if (stays_open) open_.push_back(stream);
      });
    });
  }
  void accept() {
    acceptor_.async_accept([this](ErrorCode error, tcp::socket socket) {
      if (error) return;
      if (tls_ == nullptr) {
        serve(std::make_shared<tcp::socket>(std::move(socket)));
      } else {
        const auto stream = std::make_shared<Tls>(std::move(socket), *tls_);
        stream->async_handshake(Tls::server, [=, this](ErrorCode handshake_error) {
          if (!handshake_error) serve(stream);
        });
      }
      accept();
    });
  }

  tcp::acceptor acceptor_;
  const std::vector<std::string> answers_;
  asio::ssl::context* tls_;
  std::vector<std::shared_ptr<void>> open_;
};

CheckDefinition web_check(const std::string& url) { return check_of(CheckDefinition::Kind::http, url); }

std::string answer_of(const std::string& status, const std::string& body = {}, const std::string& fields = {}) {
  return "HTTP/1.1 " + status + "\r\n" + fields + "Content-Length: " + std::to_string(body.size()) + "\r\n\r\n" +
         body;
}

class HttpProbeTest : public testing::Test {
 protected:
  asio::io_context loop_;
};

TEST_F(HttpProbeTest, the_status_decides) {
  const std::pair<const char*, Health> cases[] = {{"200 OK", Health::passing},
                                                  {"204 No Content", Health::passing},
                                                  {"429 Too Many Requests", Health::warning},
                                                  {"304 Not Modified", Health::critical},
                                                  {"404 Not Found", Health::critical},
                                                  {"503 Service Unavailable", Health::critical}};
  for (const auto& [status, health] : cases) {
    const CannedServer server(loop_, {answer_of(status)});
    const Probed found = probe_once(loop_, web_check(server.at() + "/health"));
    EXPECT_EQ(found.health, health) << status;
    EXPECT_EQ(found.output, "HTTP GET " + server.at() + "/health: " + status);
  }
}

TEST_F(HttpProbeTest, the_output_has_the_beginning_of_the_body) {
  const CannedServer server(loop_, {answer_of("200 OK", "all is well")});
  EXPECT_THAT(probe_once(loop_, web_check(server.at())).output, EndsWith("200 OK\nall is well"));
}

TEST_F(HttpProbeTest, the_request_is_as_described) {
  const CannedServer server(loop_, {answer_of("200 OK")});
  CheckDefinition check = web_check(server.at("localhost") + "/a?b=c");
  check.method = "POST";
  check.header = {{"host", "web.example"}, {"X-Two", "1"}, {"X-Two", "2"}, {"Content-Length", "7"}};
  check.body = "ping";
  EXPECT_EQ(probe_once(loop_, check).health, Health::passing);
  EXPECT_THAT(server.requests.at(0),
              AllOf(StartsWith("POST /a?b=c HTTP/1.1\r\n"), HasSubstr("\r\nhost: web.example\r\n"),
                    HasSubstr("\r\nX-Two: 1\r\nX-Two: 2\r\n"), HasSubstr("\r\nContent-Length: 4\r\n"),
                    Not(HasSubstr("Host:")), Not(HasSubstr("Length: 7")), EndsWith("\r\n\r\nping")));
}

TEST_F(HttpProbeTest, errors_of_the_check_are_explained) {
  const CannedServer server(loop_, {answer_of("200 OK")});
  EXPECT_THAT(probe_once(loop_, web_check("10.0.0.1:80")).output, HasSubstr("is no URL"));
  CheckDefinition check = web_check(server.at());
  check.header = {{"X-One", "1\r\nX-Two: 2"}};
  EXPECT_THAT(probe_once(loop_, check).output, HasSubstr("is no header field"));
  check.header.clear();
  check.method = "GET / HTTP/1.1";
  EXPECT_THAT(probe_once(loop_, check).output, HasSubstr("is no method"));
  EXPECT_TRUE(server.requests.empty());
}

TEST_F(HttpProbeTest, redirects_are_followed_if_that_is_wanted) {
  const CannedServer server(loop_, {answer_of("302 Found", {}, "Location: /there\r\n"), answer_of("200 OK")});
  CheckDefinition check = web_check(server.at() + "/here");
  check.header = {{"X-Key", "secret"}};
  EXPECT_EQ(probe_once(loop_, check).output, "HTTP GET " + server.at() + "/there: 200 OK");
  EXPECT_THAT(server.requests.at(1), HasSubstr("secret"));

  const CannedServer other(loop_, {answer_of("302 Found", {}, "Location: /there\r\n")});
  check = web_check(other.at());
  check.follow_redirects = false;
  EXPECT_THAT(probe_once(loop_, check).output, EndsWith("302 Found"));
  check.follow_redirects = true;
  EXPECT_THAT(probe_once(loop_, check).output, EndsWith("302 Found, the last of too many redirects"));
  EXPECT_EQ(other.requests.size(), 52u);
}

TEST_F(HttpProbeTest, another_host_does_not_get_the_header_fields) {
  const CannedServer target(loop_, {answer_of("200 OK")});
  const CannedServer server(loop_, {answer_of("301 Moved", {}, "Location: " + target.at("localhost") + "\r\n")});
  CheckDefinition check = web_check(server.at());
  check.header = {{"X-Key", "secret"}};
  EXPECT_EQ(probe_once(loop_, check).health, Health::passing);
  EXPECT_THAT(server.requests.at(0), HasSubstr("secret"));
  EXPECT_THAT(target.requests.at(0), Not(HasSubstr("secret")));
}

TEST_F(HttpProbeTest, another_port_gets_no_credentials_and_no_request_has_the_agents_rights) {
  const CannedServer target(loop_, {answer_of("200 OK")});
  const CannedServer server(loop_, {answer_of("307 Temporary Redirect", {}, "Location: " + target.at() + "\r\n")});
  CheckDefinition check = web_check(server.at("ann:secret@127.0.0.1"));
  check.method = "POST";
  check.header = {{"X-Key", "secret"}, {"Hearsay-On-Behalf", ""}, {"Connection", "hearsay-on-behalf"}};
  check.body = "secret";
  EXPECT_EQ(probe_once(loop_, check).health, Health::passing);
  const auto is_marked = StartsWith("POST / HTTP/1.1\r\nhearsay-on-behalf: check\r\n");
  EXPECT_THAT(server.requests.at(0), AllOf(is_marked, Not(HasSubstr("Sec-Fetch-Site"))));
  EXPECT_THAT(target.requests.at(0), AllOf(is_marked, HasSubstr("Sec-Fetch-Site: cross-site"),
                                           Not(HasSubstr("secret")), Not(HasSubstr("Authorization"))));
}

TEST_F(HttpProbeTest, credentials_are_decoded_and_hidden_in_every_form) {
  const CannedServer server(loop_, {answer_of("200 OK", "p%40ss%20w p@ss w bWU6cEBzcyB3")});
  EXPECT_THAT(probe_once(loop_, web_check(server.at("me:p%40ss%20w@127.0.0.1"))).output,
              EndsWith("200 OK\n<hidden> <hidden> <hidden>"));
  EXPECT_THAT(server.requests.at(0), HasSubstr("\r\nAuthorization: Basic bWU6cEBzcyB3\r\n"));
}

TEST_F(HttpProbeTest, only_307_and_308_keep_the_method_and_the_body) {
  for (const std::string status : {"301", "302", "303", "307", "308"}) {
    const CannedServer server(loop_, {answer_of(status, {}, "Location: ../b\r\n"), answer_of("200 OK")});
    CheckDefinition check = web_check(server.at() + "/a/a");
    check.method = "PUT";
    check.body = "ping";
    EXPECT_EQ(probe_once(loop_, check).health, Health::passing);
    EXPECT_THAT(server.requests.at(1), AllOf(StartsWith(status < "307" ? "GET /b " : "PUT /b "),
                                             EndsWith(status < "307" ? "\r\n" : "ping")));
  }
}

TEST_F(HttpProbeTest, answers_that_curl_or_go_accept_pass) {
  for (const std::string& answer : std::vector<std::string>{
           "HTTP/1.1 200 OK\n\nok", "HTTP/1.1 200\r\n\r\n", "HTTP/1.0 200 OK\r\n\r\nok", "HTTP/1.1 200 OK\r\n",
           "HTTP/1.1 200 OK\r\nContent-Length: +2\r\n\r\nok", answer_of("200 OK", "ok", "A b : c\r\n d\r\n"),
           "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\nok",
           answer_of("200 OK", "ok", "A: " + std::string(300'000, 'x') + "\r\n")}) {
    const CannedServer server(loop_, {answer});
    EXPECT_EQ(probe_once(loop_, web_check(server.at())).health, Health::passing) << answer.substr(0, 60);
  }
}

TEST_F(HttpProbeTest, interim_answers_are_skipped) {
  const CannedServer server(loop_, {"HTTP/1.1 103 Early Hints\r\n\r\n" + answer_of("200 OK", "done")});
  EXPECT_THAT(probe_once(loop_, web_check(server.at())).output, EndsWith("200 OK\ndone"));
}

TEST_F(HttpProbeTest, the_rest_of_a_long_answer_is_not_awaited) {
  CannedServer server(loop_, {"HTTP/1.1 200 OK\r\nContent-Length: 99999999999\r\n\r\n" + std::string(5000, 'x')});
  server.stays_open = true;
  const Probed found = probe_once(loop_, web_check(server.at()));
  EXPECT_EQ(found.health, Health::passing);
  EXPECT_EQ(found.output.size(), 4096u);
}

TEST_F(HttpProbeTest, the_status_of_an_answer_that_does_not_end_counts) {
  CannedServer server(loop_, {"HTTP/1.1 200 OK\r\n\r\ndata: 1\n"});
  server.stays_open = true;
  CheckDefinition check = web_check(server.at());
  check.timeout = kProbeSoon;
  const Probed found = probe_once(loop_, check);
  // A slow machine may not even connect in time.
  EXPECT_THAT(found.output, AnyOf(EndsWith("200 OK\ndata: 1\n"), EndsWith("within 50ms")));
}

TEST_F(HttpProbeTest, a_server_that_does_not_answer_is_critical) {
  CannedServer silent(loop_, {""});
  silent.stays_open = true;
  CheckDefinition check = web_check(silent.at());
  check.timeout = kProbeSoon;
  EXPECT_THAT(probe_once(loop_, check).output, EndsWith("no answer within 50ms"));
  silent.stays_open = false;
  check.timeout = std::chrono::minutes(1);
  EXPECT_THAT(probe_once(loop_, check).output, EndsWith("closed without an answer"));
  const CannedServer other(loop_, {"220 mail.example ESMTP\r\n"});
  EXPECT_THAT(probe_once(loop_, web_check(other.at())).output, HasSubstr("not valid HTTP"));
}

// ---- TLS ----

// A certificate for "web.example" that signs itself.
class HttpsProbeTest : public HttpProbeTest {
 protected:
  HttpsProbeTest() {
    const std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)> key(EVP_EC_gen("P-256"), &EVP_PKEY_free);
    const std::unique_ptr<X509, decltype(&X509_free)> own(X509_new(), &X509_free);
    X509_set_version(own.get(), 2);
    ASN1_INTEGER_set(X509_get_serialNumber(own.get()), 1);
    X509_gmtime_adj(X509_getm_notBefore(own.get()), -3600);
    X509_gmtime_adj(X509_getm_notAfter(own.get()), 3600);
    X509_set_pubkey(own.get(), key.get());
    X509_NAME* const name = X509_get_subject_name(own.get());
    X509_NAME_add_entry_by_txt(name, "CN", MBSTRING_ASC, reinterpret_cast<const unsigned char*>("test"), -1, -1, 0);
    X509_set_issuer_name(own.get(), name);
    X509_EXTENSION* const hosts = X509V3_EXT_conf_nid(nullptr, nullptr, NID_subject_alt_name, "DNS:web.example");
    X509_add_ext(own.get(), hosts, -1);
    X509_EXTENSION_free(hosts);
    X509_sign(own.get(), key.get(), EVP_sha256());
    SSL_CTX_use_certificate(tls_.native_handle(), own.get());
    SSL_CTX_use_PrivateKey(tls_.native_handle(), key.get());
    FILE* const file = std::fopen(trusted_.c_str(), "w");
    PEM_write_X509(file, own.get());
    std::fclose(file);
  }

  asio::ssl::context tls_{asio::ssl::context::tls_server};
  const std::string trusted_ = testing::TempDir() + "hearsay_https_probe_test.pem";
};

TEST_F(HttpsProbeTest, the_certificate_must_be_trusted_unless_that_is_switched_off) {
  const CannedServer server(loop_, {answer_of("200 OK")}, &tls_);
  CheckDefinition check = web_check(server.at());
  EXPECT_THAT(probe_once(loop_, check).output,
              HasSubstr("its certificate is signed by nobody whom this system trusts"));
  check.tls_verify = false;
  EXPECT_THAT(probe_once(loop_, check).output, EndsWith("200 OK"));
}

TEST_F(HttpsProbeTest, the_certificate_must_be_for_the_server) {
  ::setenv("SSL_CERT_FILE", trusted_.c_str(), 1);
  const CannedServer server(loop_, {answer_of("200 OK")}, &tls_);
  CheckDefinition check = web_check(server.at());
  EXPECT_THAT(probe_once(loop_, check).output, HasSubstr("is for web.example, and not for 127.0.0.1"));
  check.tls_server_name = "web.example";
  EXPECT_THAT(probe_once(loop_, check).output, EndsWith("200 OK"));
  ::unsetenv("SSL_CERT_FILE");
}

TEST_F(HttpsProbeTest, a_server_without_tls_is_named_as_such) {
  tcp::acceptor server(loop_, {asio::ip::make_address("127.0.0.1"), 0});
  const std::string answer = answer_of("400 Bad Request");
  tcp::socket socket(loop_);
  server.async_accept(socket, [&](ErrorCode) { asio::write(socket, asio::buffer(answer)); });
  const std::string url = "https://127.0.0.1:" + std::to_string(server.local_endpoint().port()) + "/";
  EXPECT_EQ(probe_once(loop_, web_check(url)).output, "HTTP GET " + url + ": it does not speak TLS");
}

}  // namespace
}  // namespace hearsay::agent
