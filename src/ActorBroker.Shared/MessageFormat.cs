namespace ActorBroker;

/// <summary>Formats numbers and texts for messages.</summary>
internal static class MessageFormat
{
    /// <summary><c>1 topic</c>, <c>2 topics</c>.</summary>
    public static string Count(long count, string what) => $"{count} {what}{(count == 1 ? "" : "s")}";

    /// <summary><c>node 1</c>, <c>nodes 1, 2</c>.</summary>
    public static string Nodes<T>(IReadOnlyCollection<T> nodes) => $"node{(nodes.Count == 1 ? "" : "s")} {string.Join(", ", nodes)}";

    /// <summary>Truncates a text and appends an ellipsis, without splitting a surrogate pair.</summary>
    public static string Shorten(string text, int lengthMax) =>
        text.Length <= lengthMax ? text : $"{text.AsSpan(0, char.IsHighSurrogate(text[lengthMax - 1]) ? lengthMax - 1 : lengthMax)}…";

    /// <summary>Bytes, with one decimal: <c>1.5 MiB</c>.</summary>
    public static string Size(double bytes)
    {
        string[] units = ["B", "KiB", "MiB", "GiB"];
        var unit = 0;
        for (; bytes >= ByteSizes.KiB && unit < units.Length - 1; unit++) bytes /= ByteSizes.KiB;
        return $"{bytes:0.#} {units[unit]}";
    }
}
