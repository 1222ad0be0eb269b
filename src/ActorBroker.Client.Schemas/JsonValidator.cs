using System.Globalization;
using System.Text.Json;
using Newtonsoft.Json.Linq;
using NJsonSchema;
using NJsonSchema.Validation;
using NJsonSchema.Visitors;

namespace ActorBroker.Client.Schemas;

/// <summary>Validates JSON with NJsonSchema, and compares its numbers as they are written.</summary>
/// <remarks>NJsonSchema parses a number as a double, and compares it as a decimal. .NET 11 converts exactly, so 19.99 would become
/// 19.98999…, which is no multiple of 0.01. Thread-safe.</remarks>
internal sealed class JsonValidator(JsonSchema schema)
{
    private const decimal SmallestDecimal = 1e-28m;

    /// <summary>The serializer has limited the depth already.</summary>
    private static readonly JsonDocumentOptions AnyDepth = new() { MaxDepth = int.MaxValue };

    public static async Task<JsonValidator> CreateAsync(string text)
    {
        var schema = await JsonSchema.FromJsonAsync(text).ConfigureAwait(false);
        new LimitRestorer().Visit(schema);
        return new JsonValidator(schema);
    }

    public ICollection<ValidationError> Validate(ReadOnlyMemory<byte> json)
    {
        using var document = JsonDocument.Parse(json, AnyDepth);
        return schema.Validate(TokenOf(document.RootElement));
    }

    private static JToken TokenOf(JsonElement element) => element.ValueKind switch
    {
        JsonValueKind.Object => ObjectOf(element),
        JsonValueKind.Array => new JArray(element.EnumerateArray().Select(TokenOf)),
        JsonValueKind.String => new JValue(element.GetString()),
        JsonValueKind.Number => NumberOf(element),
        JsonValueKind.True or JsonValueKind.False => new JValue(element.GetBoolean()),
        JsonValueKind.Null or JsonValueKind.Undefined => JValue.CreateNull(),
    };

    private static JObject ObjectOf(JsonElement element)
    {
        JObject members = [];
        foreach (var member in element.EnumerateObject()) members[member.Name] = TokenOf(member.Value);
        return members;
    }

    private static JValue NumberOf(JsonElement element)
    {
        if (element.TryGetInt64(out var whole)) return new JValue(whole);

        var nearest = element.GetDouble();
        if (!element.TryGetDecimal(out var exact)) return new Number(nearest, isInteger: true, nearest);

        // A number that is too small for a decimal is still not zero.
        exact = exact == 0 ? Math.Sign(nearest) * SmallestDecimal : exact;
        return new Number(exact, decimal.IsInteger(exact), nearest);
    }

    /// <param name="isInteger">JSON Schema also counts 2.0 and 1e30 as integers.</param>
    private sealed class Number(object value, bool isInteger, double nearest) : JValue(value)
    {
        public override JTokenType Type => isInteger ? JTokenType.Integer : JTokenType.Float;

        /// <summary>The values of an <c>enum</c> are doubles, and are compared as text in the current culture.</summary>
        public override string ToString() => nearest.ToString(CultureInfo.CurrentCulture);
    }

    /// <summary>Some limits of a schema pass through a double too, such as those under <c>items</c>.</summary>
    private sealed class LimitRestorer : JsonSchemaVisitorBase
    {
        protected override JsonSchema VisitSchema(JsonSchema schema, string path, string? typeNameHint)
        {
            (schema.Minimum, schema.ExclusiveMinimum) = (AsWritten(schema.Minimum), AsWritten(schema.ExclusiveMinimum));
            (schema.Maximum, schema.ExclusiveMaximum) = (AsWritten(schema.Maximum), AsWritten(schema.ExclusiveMaximum));
            schema.MultipleOf = AsWritten(schema.MultipleOf);
            return schema;
        }

        private static decimal? AsWritten(decimal? limit) =>
            limit is { } value && !decimal.IsInteger(value) && (decimal)(double)value == value
                ? decimal.Parse(((double)value).ToString(CultureInfo.InvariantCulture), NumberStyles.Float, CultureInfo.InvariantCulture)
                : limit;
    }
}
