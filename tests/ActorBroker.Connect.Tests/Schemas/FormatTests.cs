using ActorBroker.Registry.Schemas;
using ActorBroker.Registry.Schemas.Formats;

namespace ActorBroker.Connect.Tests.Schemas;

/// <summary>Schema compatibility. Backward means that the new schema reads the old one's records. Single quotes stand for double
/// ones.</summary>
public sealed class FormatTests
{
    private const string Proto3 = "syntax = 'proto3'; ";

    [Theory]
    [InlineData("'int'", "'long'", true, false)]
    [InlineData("'string'", "{'type':'bytes'}", true, true)]
    [InlineData("'string'", "['null','string']", true, false)]
    [InlineData("'long'", "{'type':'long','logicalType':'of-our-own'}", true, true)]
    [InlineData("{'type':'array','items':'int'}", "{'type':'array','items':'string'}", false, false)]
    [InlineData("{'type':'map','values':'float'}", "{'type':'map','values':'double'}", true, false)]
    [InlineData(
        "{'type':'fixed','name':'F','size':4,'logicalType':'decimal','precision':4}", "{'type':'fixed','name':'F','size':8}", false, false)]
    [InlineData("{'type':'enum','name':'E','symbols':['A']}", "{'type':'enum','name':'E','symbols':['A','B']}", true, false)]
    [InlineData("{'type':'enum','name':'E','symbols':['A'],'default':'A'}", "{'type':'enum','name':'E','symbols':['A','B']}", true, true)]
    [InlineData(
        "{'type':'record','name':'R','fields':[]}", "{'type':'record','name':'R','fields':[{'name':'a','type':'int'}]}", false, true)]
    [InlineData(
        "{'type':'record','name':'R','fields':[]}",
        "{'type':'record','name':'R','fields':[{'name':'a','type':['null','R'],'default':null}]}", true, true)]
    [InlineData(
        "{'type':'record','name':'x.R','fields':[{'name':'a','type':'int'}]}",
        "{'type':'record','name':'x.S','aliases':['R'],'fields':[{'name':'b','aliases':['a'],'type':'int'}]}", true, false)]
    [InlineData("{'type':'fixed','name':'F','size':4}", "{'type':'fixed','name':'F','namespace':null,'size':4}", true, true)]
    [InlineData(
        "{'type':'record','name':'R','fields':[{'name':'a','type':'int'}]}",
        "{'type':'record','name':'R','fields':[{'name':'b','aliases':['a','b'],'type':'int'},{'name':'a','type':'int'}]}", false, true)]
    public void Avro_resolves_as_specified(string old, string next, bool isBackward, bool isForward) =>
        Check("AVRO", old, next, isBackward, isForward);

    [Theory]
    [InlineData("{'type':'integer'}", "{'type':'number','title':'n'}", true, false)]
    [InlineData("{'type':'string'}", "{'oneOf':[{'type':'null'},{'type':'string'}]}", true, false)]
    [InlineData("{'type':'string'}", "{'type':['string','integer'],'minimum':3}", true, false)]
    [InlineData("{'enum':['a']}", "{'type':'string','enum':['b','a']}", true, false)]
    [InlineData("{'exclusiveMinimum':1,'maximum':5}", "{'minimum':1,'exclusiveMaximum':6}", true, false)]
    [InlineData("{'multipleOf':0.3}", "{'multipleOf':0.1}", true, false)]
    [InlineData("{'maxLength':5,'pattern':'(a+)+'}", "{'maxLength':6}", true, false)]
    [InlineData("{'not':{'type':'number'}}", "{'not':{'type':'integer'}}", true, false)]
    [InlineData("{'items':[{'type':'integer'}],'additionalItems':false}", "{'items':{'type':'number'}}", true, false)]
    [InlineData("{'properties':{}}", "{'properties':{'a':{'type':'string'}}}", false, true)]
    [InlineData("{'additionalProperties':false}", "{'properties':{'a':{'type':'string'}},'additionalProperties':false}", true, false)]
    [InlineData("{'properties':{'a':{}}}", "{'properties':{'a':{}},'required':['a']}", false, true)]
    [InlineData("{'properties':{'a':{}}}", "{'properties':{'a':{'default':1}},'required':['a']}", true, true)]
    [InlineData("{'patternProperties':{'^a':{'type':'integer'}}}", "{'patternProperties':{'^a':{'type':'number'}}}", true, false)]
    [InlineData(
        "{'allOf':[{'type':'string'},{'minLength':2}]}",
        "{'$id':'urn:x:y','$ref':'#s','$defs':{'s':{'$anchor':'s','type':'string','minLength':2}}}", true, true)]
    [InlineData(
        "{'properties':{'next':{'$ref':'#'},'n':{'type':'integer'}}}",
        "{'$ref':'#/$defs/l','$defs':{'l':{'properties':{'next':{'$ref':'#/$defs/l'},'n':{'type':'number'}}}}}", true, false)]
    [InlineData("{'unevaluatedProperties':false}", "{'properties':{'a':{'type':'string'}},'unevaluatedProperties':false}", true, false)]
    [InlineData("{'unevaluatedProperties':false}", "{'allOf':[{'properties':{'a':{}}}],'unevaluatedProperties':false}", true, false)]
    [InlineData("{'prefixItems':[{}],'unevaluatedItems':false}", "{'prefixItems':[{},{}],'unevaluatedItems':false}", true, false)]
    [InlineData("{'additionalItems':false}", "{'additionalItems':true}", true, false)]
    [InlineData("{'dependentRequired':{'a':['b','c']}}", "{'dependentRequired':{'a':['b']}}", true, false)]
    [InlineData("{'dependencies':{'a':{'maxProperties':1}}}", "{'dependencies':{'a':{'maxProperties':2}}}", true, false)]
    [InlineData("{'patternProperties':{'^s':{'type':'string'}}}", "{'properties':{'s1':{'type':'string'}}}", true, false)]
    [InlineData("{'patternProperties':{'^s':{'type':'string'}}}", "{'properties':{'t1':{'type':'string'}}}", false, false)]
    [InlineData("{'patternProperties':{'^n':{'maximum':1}}}",
        "{'properties':{'n1':{'maximum':2}},'patternProperties':{'^n':{'maximum':1}}}", true, true)]
    [InlineData("{'unevaluatedProperties':{'maximum':1}}",
        "{'properties':{'a':{'maximum':2}},'unevaluatedProperties':{'maximum':1}}", true, false)]
    [InlineData("{'properties':{'n1':{'maximum':1}},'additionalProperties':false}",
        "{'patternProperties':{'^n':{'maximum':2},'^x':{'minimum':9}},'additionalProperties':false}", true, false)]
    [InlineData("{'properties':{'a':{'maximum':1}},'additionalProperties':false}", "{'additionalProperties':{'maximum':2}}", true, false)]
    [InlineData("{'unevaluatedItems':{'maximum':1}}", "{'prefixItems':[{'maximum':2}],'unevaluatedItems':{'maximum':1}}", true, false)]
    [InlineData("{'oneOf':[{'type':'boolean'}]}", "{'allOf':[{'type':'boolean'}]}", true, true)]
    [InlineData("{'dependentSchemas':{'a':{'required':['b']}}}", "{'dependentSchemas':{}}", true, false)]
    [InlineData("{'required':['a']}", "{'required':['b']}", false, false)]
    [InlineData("{'contains':{'const':1},'minContains':3}", "{'contains':{'const':1},'minContains':2}", true, false)]
    [InlineData("{'contains':{'const':1}}", "{'contains':{'const':1},'minContains':1}", true, true)]
    [InlineData("{'contains':{'const':1},'maxContains':2}", "{'contains':{'const':1},'maxContains':3}", true, false)]
    [InlineData("{'contains':{'const':1},'maxContains':2}", "{'contains':{'const':1}}", true, false)]
    [InlineData("{'contains':{'const':1},'minContains':3}", "{'contains':{'const':2},'minContains':2}", false, false)]
    public void Json_schema_is_compatible_with_a_subset_of_itself(string old, string next, bool isBackward, bool isForward) =>
        Check("JSON", old, next, isBackward, isForward);

    [Theory]
    [InlineData("message M { int32 a = 1; }", "message M { int64 b = 1; optional string c = 2; /* } */ }", true, true)]
    [InlineData("message M { int32 a = 1; }", "message M { sint32 a = 1; }", false, false)]
    [InlineData("message M { int32 a = 1; }", "message M { repeated int32 a = 1; }", false, false)]
    [InlineData("message M { int32 a = 1; }", "enum E { A = 0; } message M { E a = 1; }", true, true)]
    [InlineData("message M {}", "message M {} message N {}", true, false)]
    [InlineData("package a; message M {}", "package b; message M {}", false, false)]
    [InlineData("message M { map<string, int32> a = 1; }", "message M { map<string, int64> b = 1; }", true, true)]
    [InlineData("message M { map<string, int32> a = 1; }", "message M { map<string, string> a = 1; }", false, false)]
    [InlineData("message M { int32 a = 1; int32 b = 2; }", "message M { oneof o { int32 a = 1; int32 b = 2; } }", false, true)]
    [InlineData("message M { oneof o { int32 a = 1; } }", "message M { oneof o { int32 a = 1; int32 b = 2; } }", true, false)]
    [InlineData(
        "message M { M a = 1; }",
        "import 'google/protobuf/timestamp.proto'; option go_package = 'x//y'; message M { google.protobuf.Timestamp a = 1; }", false,
        false)]
    public void Protobuf_compatibility_follows_the_wire_format(string old, string next, bool isBackward, bool isForward)
    {
        Check("PROTOBUF", Proto3 + old, Proto3 + next, isBackward, isForward);
        var text = (ProtobufSchema)Parse("PROTOBUF", Proto3 + next);
        Check("PROTOBUF", Proto3 + old, text.Serialized, isBackward, isForward);
        Assert.Equal(text.Canonical, Parse("PROTOBUF", text.Serialized).Canonical);
    }

    [Theory]
    [InlineData("@.Money", "Money", "int64", null)]
    [InlineData("map<string, @.Money>", "Money", "int64", null)]
    [InlineData("@.Money", "Money", "string", "message a.Unit: field code = 1 is read as string or bytes")]
    [InlineData("map<string, @.Money>", "Money", "string", "message a.Unit: field code = 1 is read as string or bytes")]
    [InlineData("@.Money", "Price", "int32", "message M: field total = 1 is read as .b.Price")]
    public void Imported_message_in_another_package_is_compared_by_its_fields(string field, string name, string code, string? problem)
    {
        Assert.Equal(problem, In("b", name, code).FindProblemReading(In("a", "Money", "int32"), new(default))?.Split(", and")[0]);

        ProtobufSchema In(string package, string message, string type) => new(
            $"{Proto3}import 'm.proto'; message M {{ {field.Replace("@.Money", $"{package}.{message}")} total = 1; }}",
            [new("m.proto", $$"""
                {{Proto3}}package {{package}};
                message {{message}} { Unit unit = 1; {{message}} tax = 2; } message Unit { {{type}} code = 1; }
                """)]);
    }

    [Theory]
    [InlineData("(note) = { about { [type.googleapis.com/Owner] { team: 'shop' } } }")]
    [InlineData("(note) = { about: { [ type.googleapis.com / Owner ]: < team: '} shop' /* > */ > }, text: '[a/b] {' }")]
    [InlineData("(note).about = { [type.googleapis.com/Note] { about { [type.googleapis.com/Owner] { team: 'shop' } } } }")]
    [InlineData("(note) = { more: [{ [type.googleapis.com/Owner] { team: 'shop' } }, { [type.googleapis.com/Owner] {} }] }")]
    public void Option_may_spell_out_an_Any_whose_content_distinguishes_schemas(string option)
    {
        Assert.Equal(CanonicalOf(option), CanonicalOf(option.Replace("team:", "\n team :")));
        Assert.NotEqual(CanonicalOf(option), CanonicalOf(option.Replace("shop", "bank")));

        static string CanonicalOf(string text) => Parse("PROTOBUF", $$"""
            {{Proto3}}import 'google/protobuf/any.proto'; import 'google/protobuf/descriptor.proto';
            message Owner { string team = 1; }
            message Note { google.protobuf.Any about = 1; string text = 2; repeated google.protobuf.Any more = 3; }
            extend google.protobuf.MessageOptions { Note note = 50000; }
            message M { option {{text}}; }
            """).Canonical;
    }

    [Theory]
    [InlineData("AVRO", "{'type':'Unknown','doc':''}", "Unknown")]
    [InlineData("AVRO", "{'type':'record','name':'R'}", "fields")]
    [InlineData("JSON", "{'type':'text'}", "$.type")]
    [InlineData("PROTOBUF", Proto3 + "import 'actorbroker-node.deps.json';", "No file is read")]
    [InlineData("PROTOBUF", Proto3 + "import public 'default'; message M { N n = 1; }", "No file is read")]
    [InlineData("PROTOBUF", Proto3 + "message M { N n = 1; }", "line 1")]
    [InlineData("XML", "<a/>", "schemaType")]
    public void Invalid_schema_or_external_reference_is_rejected(string type, string text, string why) =>
        Assert.Contains(why, Assert.Throws<RegistryException>(() => Parse(type, text)).Message, StringComparison.Ordinal);

    [Fact]
    public async Task A_server_or_file_that_a_schema_names_is_not_read()
    {
        await using var server = await Http.WebServer.StartAsync(_ => new(200, "{}"));
        using var folder = new TemporaryFolder();
        var file = new Uri(Path.Combine(folder.Path, "part"));
        File.WriteAllText(file.LocalPath, "{}");

        Invalid_schema_or_external_reference_is_rejected("JSON", $"{{'$ref':'{server.Address}/part'}}", "Nothing is fetched");
        Invalid_schema_or_external_reference_is_rejected("JSON", $"{{'$ref':'{file}'}}", "Nothing is fetched");
        Invalid_schema_or_external_reference_is_rejected("PROTOBUF", $"{Proto3}import '{file.AbsolutePath}';", "relative");
        Assert.Empty(server.Requests);
    }

    [Theory]
    [InlineData("AVRO", "", "{'type':'array','items':", 100_000)]
    [InlineData("JSON", "", "{'not':", 100_000)]
    [InlineData("PROTOBUF", "", "message M { /* } */", 100_000)]
    [InlineData("PROTOBUF", "", "message M { int32 } ;", 1000)]
    [InlineData("PROTOBUF", "option (a) = ", "{ a: [", 100_000)]
    [InlineData("PROTOBUF", "option ", "(a).", 100_000)]
    [InlineData("PROTOBUF", "package ", "a.", 100_000)]
    [InlineData("PROTOBUF", "", "e3t7", 100_000)]    // nested groups
    public void Deep_nesting_does_not_overflow_the_stack(string type, string start, string step, int steps) =>
        Assert.Throws<RegistryException>(() => Parse(type, start + string.Concat(Enumerable.Repeat(step, steps))));

    [Fact]
    public void Deeply_nested_descriptor_does_not_overflow_the_stack()
    {
        const byte MessageOfFile = 0x22, NestedMessage = 0x1a;
        var bytes = Enumerable.Range(0, 90_000).Reverse().Select(inner => 4 * inner)
            .SelectMany(
                (length, i) =>
                    new[]
                    {
                        i == 0 ? MessageOfFile : NestedMessage,
                        (byte)(length | 0x80),
                        (byte)((length >> 7) | 0x80),
                        (byte)(length >> 14),
                    });

        var error = Assert.Throws<RegistryException>(() => Parse("PROTOBUF", Convert.ToBase64String([.. bytes])));

        Assert.Contains("more than 48 nested levels in its descriptor. Simplify it", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void The_descriptor_of_the_deepest_text_is_accepted()
    {
        const int Messages = 31;
        var (open, close) = (string.Concat(Enumerable.Repeat("message M {", Messages)), new string('}', Messages));
        var text = new ProtobufSchema($"syntax = \"proto3\"; {open} int32 a = 1 [deprecated = true]; {close}", []);

        Assert.Equal(text.Canonical, new ProtobufSchema(text.Serialized, []).Canonical);
    }

    [Fact]
    public void Long_reference_chain_does_not_overflow_the_stack()
    {
        var links = Enumerable.Range(1, 4000);
        var records = links.Select(i =>
            $"{{'type':'record','name':'R{i}','fields':[{{'name':'a','type':'R{i - 1}'}},{{'name':'b','type':'R{i - 1}'}}]}}");
        var avro = $"[{{'type':'fixed','name':'R0','size':1}},{string.Join(',', records)}]";
        Assert.Null(Chained().FindProblemReading(Chained(), new(default)));

        var json =
            $"{{'$ref':'#/$defs/4000','$defs':{{'0':true,"
                + $"{string.Join(',', links.Select(i => $"'{i}':{{'items':{{'$ref':'#/$defs/{i - 1}'}}}}"))}}}}}";
        Assert.Throws<RegistryException>(() => Problem("JSON", json, json));
        Assert.Throws<RegistryException>(() => Problem("JSON", "{'type':'string'}", "{'$ref':'#'}"));

        AvroSchema Chained() => new("\"R4000\"", [new("all", avro.Replace('\'', '"'))]);
    }

    private static IParsedSchema Parse(string type, string text) => CandidateSchema.Parse(new(), new(type, text.Replace('\'', '"'), []));

    private static string? Problem(string type, string reader, string writer) =>
        Parse(type, reader).FindProblemReading(Parse(type, writer), new(default));

    private static void Check(string type, string old, string next, bool isBackward, bool isForward)
    {
        Assert.Null(Problem(type, old, old) ?? Problem(type, next, next));
        Assert.Equal((isBackward, isForward), (Problem(type, next, old) is null, Problem(type, old, next) is null));
    }
}
