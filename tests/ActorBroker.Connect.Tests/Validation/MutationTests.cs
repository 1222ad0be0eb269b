using System.Reflection;
using System.Text.Json.Nodes;
using Avro.Generic;
using Avro.IO;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using ProtoType = Google.Protobuf.WellKnownTypes.Type;

namespace ActorBroker.Connect.Tests.Validation;

/// <summary>The formats' own libraries are the oracle. A record that passes must be readable by the library. A record that fails must not
/// be something that the library reads, and writes again unchanged.</summary>
public sealed class MutationTests
{
    private static readonly int Rounds = int.TryParse(Environment.GetEnvironmentVariable("ACTORBROKER_MUTATIONS"), out var n) ? n : 10_000;
    private static readonly string[] Names = ["a", "b", "ab", "é"];

    [Fact]
    public void Avro_agrees_with_Apache_Avro()
    {
        const string Text = """
            {"type":"record","name":"Order","fields":[
              {"name":"id","type":"long"},{"name":"count","type":"int"},{"name":"paid","type":"boolean"},{"name":"item","type":"string"},
              {"name":"raw","type":"bytes"},{"name":"state","type":{"type":"enum","name":"State","symbols":["NEW","OLD","GONE"]}},
              {"name":"hash","type":{"type":"fixed","name":"Hash","size":3}},{"name":"price","type":["null","double","float","string"]},
              {"name":"sizes","type":{"type":"array","items":"int"}},{"name":"tags","type":{"type":"map","values":["null","string"]}},
              {"name":"next","type":["null","Order"]}]}
            """;
        var schema = (Avro.RecordSchema)Avro.Schema.Parse(Text);
        var (reader, writer) = (new GenericDatumReader<GenericRecord>(schema, schema), new GenericDatumWriter<GenericRecord>(schema));

        Compare(new("AVRO", Text), [], Write(Order(Order(null))), data =>
        {
            using var stream = new MemoryStream(data);
            var record = reader.Read(null!, BoundedDecoder.Of(stream));
            return stream.Position == data.Length ? Write(record) : null;
        });

        GenericRecord Order(GenericRecord? next)
        {
            object?[] values =
            [
                1L << 40, -70_000, true, "thé", new byte[] { 0, 255 }, new GenericEnum((Avro.EnumSchema)schema["state"].Schema, "OLD"),
                new GenericFixed((Avro.FixedSchema)schema["hash"].Schema, [1, 2, 3]), next is null ? "free" : 2.5, new object[] { 1, 300 },
                new Dictionary<string, object?> { ["k"] = "v", ["n"] = null }, next,
            ];
            var order = new GenericRecord(schema);
            foreach (var (position, value) in values.Index()) order.Add(position, value);
            return order;
        }

        byte[] Write(GenericRecord record)
        {
            using var stream = new MemoryStream();
            writer.Write(record, new BinaryEncoder(stream));
            return stream.ToArray();
        }
    }

    /// <summary>The schema is a descriptor that imports well-known types without registering them, as Confluent's serializer sends
    /// it.</summary>
    [Fact]
    public void Protobuf_agrees_with_Google_Protobuf()
    {
        var file = Google.Protobuf.Reflection.FileDescriptorProto.Parser.ParseFrom(ProtoType.Descriptor.File.SerializedData);
        var option = new Option { Name = "thé", Value = Any.Pack(new Duration { Seconds = 5 }) };
        var message = new ProtoType
        {
            Name = "Order",
            Fields = { new Field { Kind = Field.Types.Kind.TypeBool, Number = -3, Packed = true, Options = { option } }, new Field() },
            Oneofs = { "x", "" },
            SourceContext = new() { FileName = "a.proto" },
            Syntax = Syntax.Proto3,
        };

        Compare(new("PROTOBUF", file.ToByteString().ToBase64()), [0], message.ToByteArray(), data =>
        {
            var written = ProtoType.Parser.ParseFrom(data).ToByteArray();
            return written.SequenceEqual(ProtoType.Parser.WithDiscardUnknownFields(true).ParseFrom(data).ToByteArray()) ? written : null;
        });
    }

    /// <summary>Random schemas over a few names and numbers, so that random values often match them.</summary>
    [Theory]
    [InlineData("http://json-schema.org/draft-07/schema#")]
    [InlineData("https://json-schema.org/draft/2020-12/schema")]
    public void Json_Schema_agrees_with_JsonSchema_Net(string draft)
    {
        var (random, valid, isModern) = (new Random(66), 0, draft.Contains("2020", StringComparison.Ordinal));
        var dialect = isModern ? Json.Schema.Dialect.Draft202012 : Json.Schema.Dialect.Draft07;
        for (var round = 0; round < Rounds / 20; round++)
        {
            var tree = RandomSchema(random, 3, isModern, mayRefer: true);
            tree["$schema"] = draft;
            tree["definitions"] = new JsonObject { ["part"] = RandomSchema(random, 1, isModern, mayRefer: false) };
            var text = tree.ToJsonString();
            var (ours, oracle) = (new OneSchema("JSON", text), Json.Schema.JsonSchema.FromText(text, new() { Dialect = dialect }));
            for (var i = 0; i < 20; i++)
            {
                var json = RandomValue(random, 2)?.ToJsonString() ?? "null";
                var problem = ours.Check(json);
                var isValid = oracle.Evaluate(System.Text.Json.JsonElement.Parse(json)).IsValid;
                Assert.True(isValid == problem is null, $"{text} with {json}: {problem ?? "valid"}");
                valid += problem is null ? 1 : 0;
            }
        }

        Assert.InRange(valid, Rounds / 5, Rounds * 4 / 5);
    }

    /// <param name="rewrite">Reads the data with the library and writes it again; null or an exception if it is invalid.</param>
    private static void Compare(OneSchema ours, byte[] indexes, byte[] original, Func<byte[], byte[]?> rewrite)
    {
        Assert.Null(ours.Check([.. indexes, .. original]));
        var (random, valid) = (new Random(66), 0);
        for (var round = 0; round < Rounds; round++)
        {
            var data = Mutated(random, random.Next(4) == 0 ? Mutated(random, original) : original);
            var problem = ours.Check([.. indexes, .. data]);
            byte[]? rewritten = null;
            var failure = Xunit.Record.Exception(() => rewritten = rewrite(data));
            Assert.True(
                problem is null ? rewritten is not null : rewritten?.SequenceEqual(data) != true,
                $"{Convert.ToHexString(data)}: {problem ?? "valid"}, but the library says: {failure?.Message}");
            valid += problem is null ? 1 : 0;
        }

        Assert.InRange(valid, Rounds / 20, Rounds * 4 / 5);
    }

    private static byte[] Mutated(Random random, byte[] data)
    {
        var at = random.Next(data.Length + 1);
        var after = data[Math.Min(at + 1, data.Length)..];
        return random.Next(6) switch
        {
            0 => data[..at],
            1 => [.. data[..at], .. after],
            2 => [.. data[..at], (byte)random.Next(256), .. data[at..]],
            3 => [.. data[..at], (byte)random.Next(256), .. after],
            _ => [.. data[..at], (byte)(data.ElementAtOrDefault(at) ^ (1 << random.Next(8))), .. after],
        };
    }

    private static JsonNode? RandomValue(Random random, int depth) => random.Next(depth > 0 ? 9 : 5) switch
    {
        0 => random.Next(3) == 0 ? null : random.Next(2) == 0,
        1 => random.Next(-1, 5),
        2 => random.Next(-2, 8) / 2m,
        3 or 4 => Names[random.Next(Names.Length)],
        5 or 6 => new JsonArray([.. Enumerable.Range(0, random.Next(4)).Select(_ => RandomValue(random, depth - 1))]),
        _ => new JsonObject(Names.Where(_ => random.Next(2) == 0).ToDictionary(name => name, _ => RandomValue(random, depth - 1))),
    };

    private static JsonObject RandomSchema(Random random, int depth, bool isModern, bool mayRefer)
    {
        var schema = new JsonObject();
        for (var keywords = random.Next(1, 4); keywords > 0; keywords--)
        {
            (string Name, JsonNode? Value) keyword = random.Next(depth > 0 ? 19 : 8) switch
            {
                0 or 1 => ("type", Pick("null", "boolean", "object", "array", "number", "integer", "string")),
                2 => (Pick("minimum", "maximum", "exclusiveMinimum", "exclusiveMaximum", "multipleOf"), random.Next(1, 6) / 2m),
                3 => (Pick("minLength", "maxLength", "minItems", "maxItems", "minProperties", "maxProperties"), random.Next(3)),
                4 => random.Next(2) == 0 ? ("const", RandomValue(random, 1)) : ("enum", new JsonArray(RandomValue(random, 1), "ab", 1)),
                5 => random.Next(2) == 0 ? ("pattern", Pick("^a", "b$", "^.$")) : ("uniqueItems", true),
                6 => ("required", new JsonArray(Pick(Names))),
                7 => (isModern ? "dependentRequired" : "dependencies", new JsonObject { ["a"] = new JsonArray("b") }),
                8 or 9 => ("properties", new JsonObject { [Pick(Names)] = Part(), [Pick(Names)] = Part() }),
                10 => ("patternProperties", new JsonObject { [Pick("^a", "b$")] = Part() }),
                11 or 12 => (Pick("allOf", "anyOf", "oneOf", isModern ? "prefixItems" : "anyOf"), new JsonArray(Part(), Part())),
                13 => (Pick("additionalProperties", "items", "contains", "propertyNames", "not"), Part()),
                14 or 15 => (Pick("if", "if", "then", "else"), Part()),
                16 => (isModern ? "dependentSchemas" : "dependencies", new JsonObject { [Pick(Names)] = Part() }),
                17 when mayRefer => ("$ref", "#/definitions/part"),
                _ => (isModern ? Pick("unevaluatedProperties", "unevaluatedItems") : "additionalProperties", Part()),
            };
            schema[keyword.Name] = keyword.Value;
        }

        // Draft 7 ignores all siblings of $ref, but JsonSchema.Net 8 only those that follow it.
        if (schema.Remove("$ref")) schema.Insert(0, "$ref", "#/definitions/part");
        return schema;

        string Pick(params string[] choices) => choices[random.Next(choices.Length)];

        JsonNode Part() => random.Next(5) == 0 ? random.Next(2) == 0 : RandomSchema(random, depth - 1, isModern, mayRefer);
    }

    /// <summary>Refuses a length that exceeds the data, for which the library would allocate gigabytes.</summary>
    public class BoundedDecoder : DispatchProxy
    {
        private MemoryStream _stream = null!;

        public static Decoder Of(MemoryStream stream)
        {
            var decoder = Create<Decoder, BoundedDecoder>();
            ((BoundedDecoder)(object)decoder)._stream = stream;
            return decoder;
        }

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
        {
            var (library, start) = (new BinaryDecoder(_stream), _stream.Position);
            if (targetMethod!.Name is "ReadBytes" or "ReadString" or "ReadArrayStart" or "ReadArrayNext" or "ReadMapStart" or "ReadMapNext")
            {
                if (Math.Abs(library.ReadLong()) > _stream.Length) throw new EndOfStreamException();
                _stream.Position = start;
            }

            return targetMethod.Invoke(library, args);
        }
    }
}
