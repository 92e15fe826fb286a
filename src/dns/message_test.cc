#include "dns/message.h"

#include <gmock/gmock.h>

#include "dns/answer_test.h"

namespace hearsay::dns {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

void answer_nothing(const Question& /*question*/, Answer& /*answer*/) {}

AnswerText answer_to(const Bytes& message, const Handler& handler = answer_nothing,
                     Transport transport = Transport::datagram) {
  Bytes out;
  EXPECT_TRUE(respond(message, {transport}, handler, out));
  return read_answer(out);
}

Code code_for(const Bytes& message) { return answer_to(message).code; }

TEST(DnsMessageTest, a_question_is_read_with_its_edns) {
  const auto question = read_question(make_question("Web.Service.Consul", Type::srv, 1400));
  ASSERT_TRUE(question);
  EXPECT_EQ(question->error, Code::no_error);
  EXPECT_EQ(question->id, kTestId);
  EXPECT_EQ(describe_name(question->name), "web.service.consul.");
  EXPECT_EQ(describe_name(question->as_asked), "Web.Service.Consul.");
  EXPECT_EQ(question->type, Type::srv);
  EXPECT_EQ(question->edns->bytes_max, 1400);
  EXPECT_FALSE(read_question(make_question("a.consul", Type::a))->edns);
  EXPECT_EQ(read_question(make_question("a.consul", Type::a, 100))->edns->bytes_max, kPlainBytesMax);
}

TEST(DnsMessageTest, an_answer_has_the_id_and_spelling_of_its_question) {
  const auto answer = answer_to(make_question("wEb.CoNsUl", Type::a, 512));
  EXPECT_EQ(answer.id, kTestId);
  EXPECT_EQ(answer.question, "wEb.CoNsUl.");
  EXPECT_TRUE(answer.authoritative);
  EXPECT_TRUE(answer.has_edns);
  EXPECT_FALSE(answer_to(make_question("web.consul", Type::a)).has_edns);
}

TEST(DnsMessageTest, a_question_that_ends_early_is_a_format_error) {
  const Bytes whole = make_question("web.service.consul", Type::a, 512);
  for (std::size_t bytes = 0; bytes < whole.size(); ++bytes) {
    const auto question = read_question(ByteView(whole).first(bytes));
    ASSERT_EQ(question.has_value(), bytes >= 12) << bytes;
    EXPECT_EQ(question ? question->error : Code::format_error, Code::format_error) << bytes;
  }
}

TEST(DnsMessageTest, an_answer_is_never_answered) {
  Bytes message = make_question("web.consul", Type::a);
  message[2] |= 0x80;
  Bytes out;
  EXPECT_FALSE(respond(message, {}, answer_nothing, out));
  EXPECT_FALSE(respond(Bytes(kQuestionBytesMax + 1), {}, answer_nothing, out));
}

TEST(DnsMessageTest, a_compressed_question_is_a_format_error) {
  Bytes loop = make_question("web.consul", Type::a);
  loop[12] = 0xc0;  // points to itself
  loop[13] = 12;
  EXPECT_EQ(code_for(loop), Code::format_error);
  loop[12] = 0x40;  // a length that no label has
  EXPECT_EQ(code_for(loop), Code::format_error);
}

TEST(DnsMessageTest, counts_that_lie_are_format_errors) {
  for (const std::size_t count : {4U, 6U, 8U, 10U}) {
    Bytes message = make_question("web.consul", Type::a, 512);
    message[count] = message[count + 1] = 0xff;
    EXPECT_EQ(code_for(message), Code::format_error) << count;
  }
  Bytes none = make_question("web.consul", Type::a);
  none[5] = 0;
  const auto answer = answer_to(none);
  EXPECT_EQ(answer.code, Code::format_error);
  EXPECT_THAT(answer.question, IsEmpty());
}

TEST(DnsMessageTest, a_name_above_255_bytes_is_a_format_error) {
  Bytes message = make_question("web.consul", Type::a);
  Bytes long_name;
  for (int i = 0; i < 140; ++i) long_name.insert(long_name.end(), {1, 'a'});
  message.insert(message.begin() + 12, long_name.begin(), long_name.end());
  EXPECT_EQ(code_for(message), Code::format_error);
}

TEST(DnsMessageTest, what_is_not_supported_is_said_so) {
  EXPECT_EQ(code_for(make_question("consul", Type::axfr)), Code::not_implemented);
  Bytes update = make_question("consul", Type::soa);
  update[2] = 5 << 3;
  EXPECT_EQ(code_for(update), Code::not_implemented);
  Bytes chaos = make_question("version.bind", Type::txt);
  chaos.back() = 3;
  EXPECT_EQ(code_for(chaos), Code::refused);
  Bytes newer = make_question("consul", Type::soa, 512);
  newer[newer.size() - 5] = 1;
  EXPECT_EQ(code_for(newer), Code::bad_version);
}

TEST(DnsMessageTest, owners_are_compressed_and_data_are_not) {
  const std::string other = make_name("n1.node.consul");
  Bytes out;
  const Question question = *read_question(make_question("web.consul", Type::srv));
  Answer answer(question, 512, out);
  const std::size_t empty = answer.bytes_left();
  ASSERT_TRUE(answer.add(Section::answer, Answer::kQuestion, Type::srv, 7, {{"\0\1\1\0\0\120", 6}, other}));
  EXPECT_EQ(empty - answer.bytes_left(), 12 + 6 + other.size());
  const auto target = answer.data_place() + 6;
  ASSERT_TRUE(answer.add(Section::additional, target, Type::a, 7, {"\12\1\1\1"}));
  ASSERT_TRUE(answer.add(Section::additional, make_name("n2.consul"), Type::a, 7, {"\12\1\1\2"}));
  answer.finish();
  const auto text = read_answer(out);
  EXPECT_THAT(text.answers(), ElementsAre("web.consul. 7 SRV 1 256 80 n1.node.consul."));
  EXPECT_THAT(text.additional(), ElementsAre("n1.node.consul. 7 A 10.1.1.1", "n2.consul. 7 A 10.1.1.2"));
}

TEST(DnsMessageTest, a_name_too_far_for_a_pointer_is_written_again) {
  const auto fill = [](const Question&, Answer& answer) {
    const std::string target = make_name("n1.consul");
    while (answer.add(Section::answer, Answer::kQuestion, Type::ns, 0, {target})) {
    }
    answer.clear();
    for (int i = 0; i < 1000; ++i) answer.add(Section::answer, Answer::kQuestion, Type::ns, 0, {target});
    EXPECT_TRUE(answer.add(Section::additional, answer.data_place(), Type::a, 0, {"\12\1\1\1"}));
  };
  const auto answer = answer_to(make_question("web.consul", Type::ns), fill, Transport::stream);
  EXPECT_EQ(answer.answers().size(), 1000u);
  EXPECT_THAT(answer.additional(), ElementsAre("n1.consul. 0 A 10.1.1.1"));
}

TEST(DnsMessageTest, an_answer_is_as_long_as_the_client_accepts) {
  const auto fill = [](const Question&, Answer& answer) {
    while (answer.add(Section::answer, Answer::kQuestion, Type::a, 0, {"\12\1\1\1"})) {
    }
    answer.set_truncated();
  };
  struct Case {
    std::uint16_t edns_bytes;
    Transport transport;
    std::size_t bytes_max;
  };
  for (const auto& [edns_bytes, transport, bytes_max] :
       {Case{0, Transport::datagram, 512}, Case{100, Transport::datagram, 512},
        Case{1232, Transport::datagram, 1232}, Case{65535, Transport::datagram, 65507},
        Case{0, Transport::stream, 65535}, Case{512, Transport::stream, 65535}}) {
    Bytes out;
    const auto outcome = respond(make_question("web.consul", Type::a, edns_bytes), {transport}, fill, out);
    EXPECT_TRUE(outcome->truncated);
    EXPECT_LE(out.size(), bytes_max);
    EXPECT_GT(out.size(), bytes_max - 16);
    EXPECT_TRUE(read_answer(out).truncated);
  }
}

TEST(DnsNameTest, texts_become_names_if_they_can) {
  EXPECT_EQ(make_name("web.consul."), std::string("\3web\6consul\0", 12));
  EXPECT_EQ(describe_name(make_name("a b.c")), "a\\032b.c.");
  for (const std::string& wrong : {std::string(), std::string("."), std::string("a..b"), std::string(".a"),
                                   std::string(64, 'a'), std::string(300, 'a')}) {
    EXPECT_EQ(make_name(wrong), "") << wrong;
  }
}

}  // namespace
}  // namespace hearsay::dns
