using System.Text.Json;
using System.Text.Json.Nodes;

namespace ActorBroker.Connect;

/// <summary>Only floats have -0, so it loses its sign wherever JSON's numbers are read as integers or decimals.</summary>
internal static class NegativeZero
{
    public const string Text = "-0";

    public static bool Is(JsonNode? node) => node is JsonValue value && value.GetValueKind() == JsonValueKind.Number
        && value.TryGetValue(out double number) && number == 0 && double.IsNegative(number);

    /// <summary>A copy of a row as release 1.5.0 stored it.</summary>
    public static JsonObject Without(JsonObject row)
    {
        var copy = JsonNulls.Copy(row, keepsMarks: true)!.AsObject();
        JsonNode?[] values = [.. copy.SelectMany(field => field.Value as JsonArray ?? (IEnumerable<JsonNode?>)[field.Value])];
        foreach (var zero in values.Where(Is)) zero!.ReplaceWith(0);
        return copy;
    }
}
