using System.Globalization;
using Avro;
using Avro.Generic;
using Avro.IO;

namespace ActorBroker.Ingest.Tests.Support;

/// <summary>Decodes records with Apache's reader.</summary>
internal static class AvroRows
{
    /// <returns>Each record's fields that are not null, as text.</returns>
    public static Dictionary<string, string>[] Of(string schemaText, IEnumerable<ReadOnlyMemory<byte>> values)
    {
        var schema = (Avro.RecordSchema)Schema.Parse(schemaText);
        var reader = new GenericDatumReader<GenericRecord>(schema, schema);
        return [.. values.Select(Read)];

        Dictionary<string, string> Read(ReadOnlyMemory<byte> value)
        {
            using var bytes = new MemoryStream(value.ToArray());
            var record = reader.Read(null!, new BinaryDecoder(bytes));
            Assert.Equal(bytes.Length, bytes.Position);
            return schema.Fields.Select(field => field.Name).Where(name => record[name] is not null)
                .ToDictionary(name => name, name => TextOf(record[name]));
        }
    }

    /// <summary>Asserts that the row has these fields, each written as <c>name=value</c>.</summary>
    public static void Has(this Dictionary<string, string> row, params string[] fields) =>
        Assert.Equal(fields, fields.Select(field => field.Split('=')[0]).Select(name => $"{name}={row.GetValueOrDefault(name)}"));

    private static string TextOf(object value) => value switch
    {
        DateTime time => time.ToString("yyyy-MM-dd HH:mm:ss.FFFFFF", CultureInfo.InvariantCulture),
        Array items => $"[{string.Join(',', items.Cast<object>().Select(TextOf))}]",
        _ => Convert.ToString(value, CultureInfo.InvariantCulture)!,
    };
}
