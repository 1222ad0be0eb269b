using System.Text.Json;
using ActorBroker.Registry.Validation;

namespace ActorBroker.Connect.Tests.Validation;

/// <summary>The messages, the limits, and what the libraries of <see cref="MutationTests"/> cannot judge.</summary>
/// <remarks>Single quotes stand for double ones.</remarks>
public sealed class ValidatorTests
{
    private const string Line = "{'type':'record','name':'L','fields':[{'name':'n','type':'int'},{'name':'s','type':['null','string']}]}";
    private const string IndexesHint = "; the schema ID must be followed by message indexes, such as the byte 0 for the first message";
    private const string Proto2 = """
        syntax = "proto2"; enum E { A = 1; }
        message M { required int32 id = 1; optional E e = 2; repeated fixed32 f = 3; optional group G = 4 { optional string s = 1; }
          map<string, M> m = 5; reserved 8 to 9; extensions 100 to 199; message Inner { optional bool b = 1; } }
        extend M { optional string note = 100; }
        """;

    [Theory]
    [InlineData("02 02 00 00", null)]
    [InlineData("01 04 02 00 00", null)]
    [InlineData("01 06 02 00 00", "$ has a block of 2 bytes; expected the declared 3")]
    [InlineData("04 02 00 02 04", "$[1].s has union branch 2; expected one of [null, string]")]
    [InlineData("02 02 02 14 61", "$[0].s has the length 10, with 1 byte left; expected a string")]
    [InlineData("02 02 02 02 ff 00", "$[0].s has bytes that are not UTF-8; expected a string")]
    [InlineData("02 80 80 80 80 10 00 00", "$[0].n has a number of more than 32 bits; expected an int")]
    [InlineData("00 00", "$ has 1 byte after its end; expected none")]
    [InlineData("", "$ has no data left; expected an array")]
    public void Avro_names_the_field(string hex, string? expected) =>
        AssertEnds(expected, Of("AVRO", $"{{'type':'array','items':{Line}}}").Check(Bytes(hex)));

    [Theory]
    [InlineData("00 08 01 10 01 1d 01 00 00 00 1a 04 02 00 00 00 23 0a 01 61 24 2a 07 0a 01 6b 12 02 08 01", null)]
    [InlineData("00 08 01 40 05 48 05 a2 06 01 61 a8 06 01", null)]
    [InlineData("04 00 00 0a 01 61", null)]
    [InlineData("00 08 01 50 05", "$ has a varint in the undeclared field 10; expected a field of M")]
    [InlineData("00 0a 01 61", "$.id has length-delimited bytes; expected int32")]
    [InlineData("00 10 01", "$.id has no value; expected the required int32")]
    [InlineData("00 08 01 2a 02 12 00", "$.m.value.id has no value; expected the required int32")]
    [InlineData("00 08 01 10 02", "$.e has an undeclared enum number; expected E")]
    [InlineData("00 08 01 1a 03 00 00 00", "$.f[0] has 3 bytes left; expected fixed32")]
    [InlineData("00 08 01 23", "has no data left; expected the end of the group")]
    [InlineData("00 08 01 a0 06 01", "$.note has a varint; expected string")]
    [InlineData("02 0a 08 01", "the message index 5 selects nothing, because the schema declares 1 message" + IndexesHint)]
    [InlineData("", "its message indexes are missing or incomplete" + IndexesHint)]
    [InlineData("08 01", "its message indexes are missing or incomplete" + IndexesHint)]
    public void Protobuf_names_the_field(string hex, string? expected) => AssertEnds(expected, Of("PROTOBUF", Proto2).Check(Bytes(hex)));

    [Theory]
    [InlineData("{'properties':{'a':{'items':{'type':'number'}}}}", "{'a':[1,'x']}", "$.a[1] has a string; expected a number")]
    [InlineData("{'required':['a'],'properties':{'a':{'type':'null'}}}", "{}", "$.a has no value; expected null, which is required")]
    [InlineData("{'additionalProperties':false}", "{'a\\n':1}", "$.a? has a number; expected nothing: the schema does not allow it")]
    [InlineData("{'oneOf':[{'type':'null'},{'type':'object','required':['a']}]}", "{}", "no value; expected a value, which is required")]
    [InlineData("{'properties':{'a':{'type':'string'}}}", "{'a':1,'\\u0061':'x'}", "$.a has a number; expected a string")]
    [InlineData("{'multipleOf':0.01}", "19.99", null)]
    [InlineData("{'maximum':9007199254740992}", "9007199254740993", "$ has a number; expected a number of at most 9007199254740992")]
    [InlineData("{'type':'integer','minimum':0}", "1e400", null)]
    [InlineData("{'minimum':1,'exclusiveMinimum':true}", "1", "$ has a number; expected a number above 1")]
    [InlineData("{'items':[{}],'additionalItems':false}", "[1,2]", "$[1] has a number; expected nothing: the schema does not allow it")]
    [InlineData("{'maxLength':1}", "'\\ud83d\\ude00'", null)]
    [InlineData("{'maxLength':1}", "'\\ud83d'", "$ has a string with an unpaired surrogate; expected Unicode text")]
    [InlineData("{'pattern':'^\\\\d$'}", "'1\\n'", "$ has a string; expected a match with the pattern ^\\d$")]
    [InlineData("{}", "{} {}", "$ has a syntax error in line 1 at byte 4; expected JSON")]
    [InlineData("{}", "\uFEFF{}", "$ has a byte-order mark; expected JSON in UTF-8 without one")]
    [InlineData("{}", "", "$ has no data; expected JSON")]
    [InlineData("{'const':[1]}", "[1e99999999999]", "$ has a number whose exponent is too large to compare; expected a smaller one")]
    [InlineData("{'$ref':'#'}", "1", "the schema's references lead more than 500 levels deep")]
    [InlineData("{'$dynamicRef':'#a'}", "1", "the schema's $dynamicRef #a cannot be resolved")]
    public void Json_Schema_names_the_field(string schema, string json, string? expected) =>
        AssertEnds(expected, Of("JSON", schema).Check(json.Replace('\'', '"')));

    [Theory]
    [InlineData("^.{4,}$", "😀😀😀😀", "😀😀")]
    [InlineData("^.{1,3}$", "😀😀", "a😀😀😀")]
    [InlineData("^[^<>]{1,3}$", "😀😀", "😀<")]
    [InlineData(@"^\S\W\D$", "😀😀😀", "😀a")]
    [InlineData(@"^\p{L}+$", "𠮷é", "😀")]
    [InlineData(@"^\P{L}$", "😀", "𠮷")]
    [InlineData(@"^\p{Letter}+$", "aé", "a1")]
    [InlineData(@"^[\p{gc=Decimal_Number}\p{Lu}]+$", "A𝟘", "a")]
    [InlineData("^.$", "\u0085", "\r")]
    [InlineData("^.$", "a", "\u2028")]
    [InlineData("^(?s:.).$", "\na", "\n\n")]
    [InlineData("(?si)^a.$", "A\n", "b\n")]
    [InlineData(@"^[a-z\_]+\_\-$", "a_b_-", "A_-")]
    [InlineData("^😀{2}$", "😀😀", "😀")]
    [InlineData(@"^[😀-\u{1F64F}]\uD83D\uDE00$", "🙏😀", "🚀😀")]
    [InlineData(@"^[\w-.[]+$", "a-.[", "é")]
    [InlineData(@"^[^\W\d]\s$", "a\uFEFF", "1 ")]
    [InlineData(@"^[^]\x41\cJ[]?$", "\nA\n", "A\n")]
    [InlineData(@"^(.)\1$", "😀😀", "😀😁")]
    public void Patterns_match_code_points_as_in_ECMAScript(string pattern, string valid, string invalid)
    {
        var schema = new OneSchema("JSON", JsonSerializer.Serialize(new { pattern }));

        Assert.Null(schema.Check(JsonSerializer.Serialize(valid)));
        Assert.Contains("expected a match with", schema.Check(JsonSerializer.Serialize(invalid)), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("(", 1, "insufficient closing parentheses")]
    [InlineData("[a", 1, "a [ has no closing ]")]
    [InlineData("[z-a]", 1, "a range is in reverse order")]
    [InlineData(@"[\q]", 1, @"the escape \q is unknown or incomplete")]
    [InlineData(@"\p{sc=Han}", 1, @"the property sc=Han is not supported, so use a general category such as \p{Letter}, or a range")]
    [InlineData(@"\p{L}", 1000, "its character classes have more than 50000 ranges")]
    public void An_unusable_pattern_gives_the_reason_and_the_remedy(string part, int count, string reason) => AssertEnds(
        $"cannot be used: {reason}; register a version with a corrected pattern",
        new OneSchema("JSON", JsonSerializer.Serialize(new { pattern = string.Concat(Enumerable.Repeat(part, count)) })).Check("\"a\""));

    [Theory]
    [InlineData("{'multipleOf':2}", "123456789012345678901234567890122", "123456789012345678901234567890123")]
    [InlineData("{'multipleOf':0.01}", "1e308", "1e-30")]
    [InlineData("{'multipleOf':1024}", "1e999999999999", "1e9")]
    [InlineData("{'multipleOf':1.5}", "-0.0", "1e400")]
    [InlineData("{'multipleOf':1000000000000000000.01}", "3000000000000000000.03", "3000000000000000000.04")]
    [InlineData("{'type':'integer'}", "1.50e1", "1.00000000000000000000000000000001")]
    [InlineData("{'type':'integer'}", "100E-2", "1e-400")]
    [InlineData("{'maximum':1}", "0.99999999999999999999999999999999", "1.00000000000000000000000000000001")]
    [InlineData("{'minimum':-1e400}", "-10e+399", "-1.1e400")]
    [InlineData("{'exclusiveMinimum':0}", "1e-400", "-0")]
    [InlineData("{'exclusiveMaximum':12.5}", "1.249e1", "125e-1")]
    [InlineData("{'const':1e400}", "0.10e401", "1e401")]
    [InlineData("{'enum':[0.1]}", "1e-1", "0.10000000000000000000000000000001")]
    [InlineData("{'const':[1]}", "[1.0]", "[1.00000000000000000000000000000001]")]
    [InlineData("{'uniqueItems':true}", "[1e400,1e401]", "[1.5,15e-1]")]
    public void Numbers_are_judged_exactly(string schema, string valid, string invalid)
    {
        Assert.Null(Of("JSON", schema).Check(valid));
        Assert.Contains("does not match", Of("JSON", schema).Check(invalid), StringComparison.Ordinal);
    }

    [Fact]
    public void Long_numbers_have_a_bounded_cost()
    {
        var number = new string('7', 1_000_000);

        Assert.Null(Of("JSON", "{'multipleOf':7,'minimum':0}").Check(number));
        Assert.False(Assert.Throws<ValidationLimitException>(
            () => Of("JSON", $"{{'multipleOf':{new string('3', 10_000)}}}").Check(number[..20_000])).IsTime);
    }

    [Fact]
    public void Plain_JSON_names_no_schema_for_the_lineage_map()
    {
        var schema = Of("JSON", "{}");

        Assert.Null(schema.CheckPlain("{}"u8));
        Assert.Empty(schema.NamedIds);
        Assert.Null(schema.Check("{}"));
        Assert.Equal(1, Assert.Single(schema.NamedIds));
    }

    [Fact]
    public void Nesting_is_limited_in_every_format()
    {
        var avro = Of("AVRO", "{'type':'record','name':'R','fields':[{'name':'r','type':['null','R']}]}");
        var protobuf = Of("PROTOBUF", "syntax = 'proto2'; message M { optional group G = 1 { extensions 1 to 9; } }");

        Assert.Null(avro.Check([.. Enumerable.Repeat((byte)2, 99), 0]));
        AssertEnds("has more than 100 levels of nesting; expected at most 100", avro.Check([.. Enumerable.Repeat((byte)2, 100_000), 0]));
        AssertEnds("expected at most 100", protobuf.Check([0, .. Enumerable.Repeat((byte)0x0b, 100_000)]));
        AssertEnds("levels of nesting; expected at most 100", Of("JSON", "{'items':{'$ref':'#'}}").Check(new string('[', 100_000)));
    }

    [Fact]
    public void Work_is_limited_by_the_size_of_the_data()
    {
        var levels = Enumerable.Range(0, 60)
            .Select(i => $"'d{i}':{{'allOf':[{{'$ref':'#/$defs/d{i + 1}'}},{{'$ref':'#/$defs/d{i + 1}'}}]}}");
        var exponential = Of("JSON", $"{{'$ref':'#/$defs/d0','$defs':{{{string.Join(',', levels)},'d60':true}}}}");

        Assert.False(Assert.Throws<ValidationLimitException>(() => exponential.Check("1")).IsTime);
        Assert.False(Assert.Throws<ValidationLimitException>(
            () => Of("AVRO", "{'type':'array','items':'null'}").Check(Bytes("fe ff ff ff ff ff ff 7f 00"))).IsTime);
        Assert.Null(Of("JSON", "{'uniqueItems':true}").Check($"[{string.Join(',', Enumerable.Range(0, 100_000))}]"));
    }

    [Fact]
    public void A_backtracking_pattern_is_decided_in_linear_time_or_given_up()
    {
        var text = $"\"{new string('a', 60)}!\"";

        AssertEnds("expected a match with the pattern ^(a+)+$", Of("JSON", "{'pattern':'^(a+)+$'}").Check(text));
        Assert.True(Assert.Throws<ValidationLimitException>(() => Of("JSON", "{'pattern':'^(?=a)(a+)+$'}").Check(text)).IsTime);
    }

    private static OneSchema Of(string type, string schema) => new(type, schema.Replace('\'', '"'));

    private static byte[] Bytes(string hex) => Convert.FromHexString(hex.Replace(" ", "", StringComparison.Ordinal));

    private static void AssertEnds(string? expected, string? actual)
    {
        if (expected is null) Assert.Null(actual);
        else Assert.EndsWith(expected, actual, StringComparison.Ordinal);
    }
}
