using System.Diagnostics.CodeAnalysis;
using System.Globalization;

namespace ActorBroker.Messages.Connectors;

/// <summary>Converts between an entry's value and its stored text. In both directions, null means that the entry is absent.</summary>
internal sealed record StateFormat<T>(Func<string?, T> Read, Func<T, string?> Write);

internal static class StateFormat
{
    public static readonly StateFormat<string?> Text = new(text => text, text => text);

    public static readonly StateFormat<bool> Flag = FlagOf("true");

    /// <summary>Unlike a flag, it stores false too.</summary>
    public static readonly StateFormat<bool?> OptionalFlag =
        new(text => text is null ? null : bool.Parse(text), flag => flag?.ToString().ToLowerInvariant());

    public static readonly StateFormat<long?> Number = new(
        text => text is null ? null : long.Parse(text, CultureInfo.InvariantCulture),
        number => number?.ToString(CultureInfo.InvariantCulture));

    /// <param name="mark">The text of true. False is not stored.</param>
    public static StateFormat<bool> FlagOf(string mark) => new(text => text is not null, isSet => isSet ? mark : null);

    /// <summary>An empty list is not stored.</summary>
    public static StateFormat<string[]> ListOf(char separator) =>
        new(text => text?.Split(separator) ?? [], items => items is [] ? null : string.Join(separator, items));

    /// <summary>A value that is null while its entry is absent.</summary>
    public static StateFormat<T?> Optional<T>(Func<string, T?> parse, Func<T, string> write)
        where T : class =>
        new(text => text is null ? null : parse(text), value => value is null ? null : write(value));
}

internal delegate bool KeyParser<TKey>(string text, [MaybeNullWhen(false)] out TKey key);

/// <summary>Converts between the key of a <see cref="StateFamily{TKey, T}"/> and the end of its entry's name.</summary>
internal sealed record KeyFormat<TKey>(KeyParser<TKey> TryParse, Func<TKey, string> Write);

internal static class KeyFormat
{
    public static readonly KeyFormat<string> Name = new((text, [MaybeNullWhen(false)] out name) => (name = text) is not null, name => name);

    /// <summary>Like <c>orders-3</c>.</summary>
    public static readonly KeyFormat<TopicPartition> Partition = Of(ParsePartition, partition => $"{partition}");

    /// <param name="parse">Returns null for the name of another entry.</param>
    public static KeyFormat<TKey> Of<TKey>(Func<string, TKey?> parse, Func<TKey, string> write)
        where TKey : struct => new(
        (text, out key) =>
        {
            var parsed = parse(text);
            key = parsed.GetValueOrDefault();
            return parsed is not null;
        },
        write);

    /// <summary>A partition, the separator, any name, and the suffix.</summary>
    public static KeyFormat<(TopicPartition Partition, string Name)> PartitionWith(string separator, string suffix = "") =>
        Of<(TopicPartition Partition, string Name)>(
            text => text.Split(separator, 2) is [var first, var rest] && ParsePartition(first) is { } partition
                && rest.EndsWith(suffix, StringComparison.Ordinal) ? (partition, rest[..^suffix.Length]) : null,
            key => $"{key.Partition}{separator}{key.Name}{suffix}");

    public static TopicPartition? ParsePartition(string text) =>
        text.LastIndexOf('-') is > 0 and var dash && !text.Contains(' ', StringComparison.Ordinal)
        && int.TryParse(text.AsSpan(dash + 1), CultureInfo.InvariantCulture, out var number)
            ? new(text[..dash], number)
            : null;
}
