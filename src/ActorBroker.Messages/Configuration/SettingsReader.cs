using System.Globalization;
using Akka.Configuration;
using Akka.Configuration.Hocon;

namespace ActorBroker.Messages.Configuration;

/// <summary>Reads typed, bounded settings below one path of a configuration: a node's, or a client's.</summary>
/// <exception cref="SettingsException">Thrown by every method for a value that is missing, unreadable or out of bounds.</exception>
/// <param name="template">The section that supplies defaults for <paramref name="path"/>, or null.</param>
internal sealed class SettingsReader(Config config, string path, string? template = null)
{
    /// <summary>The key that holds the defaults in a section with user-defined entry names.</summary>
    public const string AnyName = "*";

    /// <summary>Returns a reader for a subsection.</summary>
    public SettingsReader At(string name) => new(config, FullPath(name));

    /// <summary>Returns a reader for each user-defined entry of a section.</summary>
    public IEnumerable<(string Name, SettingsReader At)> Named(string name) =>
        from member in config.GetValue(FullPath(name)).GetObject().Items.Keys
        where member != AnyName
        select (member, new SettingsReader(config, $"{FullPath(name)}.{member}", $"{FullPath(name)}.{AnyName}"));

    /// <summary>The user-defined entries of a section whose keys may contain dots, quoted or not.</summary>
    public IEnumerable<(string Name, string Value)> Texts(string name) => Texts("", config.GetValue(FullPath(name)));

    private static IEnumerable<(string Name, string Value)> Texts(string name, HoconValue value) =>
        value.GetObject() is not { } section ? [(name, value.GetString())]
        : section.Items.Where(item => item.Key != AnyName)
            .SelectMany(item => Texts(name.Length == 0 ? item.Key : $"{name}.{item.Key}", item.Value));

    public string Text(string name) =>
        ReadRequired(name, "a text", () => config.GetString(FullPath(name), "") ?? throw new FormatException());

    public IReadOnlyList<string> List(string name) => ReadRequired(name, "a list: write it in [ ]", () =>
    {
        var texts = config.GetStringList(FullPath(name)).ToArray();
        return texts.Length == 0 && !string.IsNullOrEmpty(config.GetString(FullPath(name), "")) ? throw new FormatException() : texts;
    });

    /// <summary>Reads an optional string; returns null if it is empty.</summary>
    public string? OptionalText(string name)
    {
        var value = config.GetString(FullPath(name), "");
        return string.IsNullOrWhiteSpace(value) ? null : value;
    }

    public bool Flag(string name) => ReadRequired(name, "one of: on, off, true, false", () => config.GetBoolean(FullPath(name), false));

    public int Count(string name, int min, int max) =>
        (int)Within(
            name, ReadRequired(name, "a whole number", () => config.GetLong(FullPath(name), 0)), min, max,
            limit => limit.ToString(CultureInfo.InvariantCulture));

    public long Bytes(string name, long min, long max) =>
        Within(
            name, ReadRequired(name, "a size, such as 512b, 64k, 16m or 1g", () => config.GetByteSize(FullPath(name))!.Value), min, max,
            Size);

    public TimeSpan Duration(string name, TimeSpan min, TimeSpan max)
    {
        var value = ReadRequired(name, "a time, such as 500ms, 10s, 5m, 12h or 7d", () => config.GetTimeSpan(FullPath(name), null, true));
        return value == Timeout.InfiniteTimeSpan && value < min
            ? throw Wrong(name, $"is not allowed. Use a time from {Time(min.Ticks)} to {Time(max.Ticks)}.")
            : new(Within(name, value.Ticks, min.Ticks, max.Ticks, Time));
    }

    /// <summary>One of the names of an enumeration, written in kebab case (<c>before-ack</c>).</summary>
    public T Choice<T>(string name) where T : struct, Enum
    {
        var text = Text(name);
        return Choices.TryParse<T>(text, out var value)
            ? value
            : throw Wrong(name, $"is unknown. Use one of: {string.Join(", ", Choices.Names<T>())}.");
    }

    private static string Size(long bytes) => Rounded(bytes, (ByteSizes.GiB, "g"), (ByteSizes.MiB, "m"), (ByteSizes.KiB, "k"), (1, "b"));

    private static string Time(long ticks) => Rounded(
        ticks, (TimeSpan.TicksPerDay, "d"), (TimeSpan.TicksPerHour, "h"), (TimeSpan.TicksPerMinute, "m"), (TimeSpan.TicksPerSecond, "s"),
        (TimeSpan.TicksPerMillisecond, "ms"));

    /// <summary>Formats a value in the largest unit that divides it exactly.</summary>
    private static string Rounded(long value, params ReadOnlySpan<(long Size, string Name)> units)
    {
        foreach (var (size, name) in units[..^1])
        {
            if (value >= size && value % size == 0)
            {
                return string.Create(CultureInfo.InvariantCulture, $"{value / size}{name}");
            }
        }

        return string.Create(CultureInfo.InvariantCulture, $"{value / units[^1].Size}{units[^1].Name}");
    }

    private string FullPath(string name) => template is null || config.HasPath($"{path}.{name}") ? $"{path}.{name}" : $"{template}.{name}";

    private long Within(string name, long value, long min, long max, Func<long, string> show)
    {
        if (value < min)
        {
            throw Wrong(name, $"is below the limit of {show(min)}. Raise it.");
        }

        return value <= max ? value : throw Wrong(name, $"is above the limit of {show(max)}. Lower it.");
    }

    private T ReadRequired<T>(string name, string kind, Func<T> read)
    {
        if (!config.HasPath(FullPath(name)))
        {
            throw new SettingsException(
                FullPath(name), $"{FullPath(name)} is not set. Its default is in reference.conf: was that replaced?");
        }

        try
        {
            return read();
        }
        catch (Exception cause)
        {
            throw Wrong(name, $"is not {kind}", cause);
        }
    }

    /// <summary>Creates the exception for a value that fails the caller's own validation.</summary>
    /// <param name="what">The message text that follows "name = value".</param>
    public SettingsException Wrong(string name, string what, Exception? cause = null) =>
        new(FullPath(name), $"{FullPath(name)} = {config.GetString(FullPath(name), "")} {what}", cause);
}
