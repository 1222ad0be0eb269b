using System.Text.Json;

namespace ActorBroker.Connect;

/// <summary>The formats of state entries that are stored as JSON.</summary>
internal static class StateJson
{
    public static StateFormat<T?> Of<T>()
        where T : class =>
        StateFormat.Optional(text => JsonSerializer.Deserialize<T>(text, JsonText.Options), Write);

    /// <param name="absent">Creates the value of an entry that is not stored.</param>
    public static StateFormat<T> Of<T>(Func<T> absent) =>
        new(text => text is null ? absent() : JsonSerializer.Deserialize<T>(text, JsonText.Options)!, Write);

    private static string Write<T>(T value) => JsonSerializer.Serialize(value, JsonText.Options);
}
