using System.Text.RegularExpressions;

namespace ActorBroker.Connect.Running;

/// <summary>A target's name with the placeholders <c>{topic}</c> and <c>{field:NAME}</c>.</summary>
internal sealed partial class RouteTemplate(string text)
{
    /// <summary>Routing by a field with unique values must not create unlimited topics.</summary>
    private const int TargetsMax = 1000;
    private readonly Dictionary<string, string> _targets = [];

    public string[] Fields { get; } = [.. Field().Matches(text).Select(found => found.Groups[1].Value)];

    /// <summary>Replaces each character that topic names cannot have with an underscore and its code.</summary>
    public static string Escape(string name) => Illegal().Replace(name, found => $"_{(int)found.ValueSpan[0]:x}");

    /// <summary>The topic of a source's table, before routing.</summary>
    public static string TopicOf(string connector, string table) => Escape($"{connector}.{table}");

    public string Fill(string topic) => text.Replace("{topic}", topic, StringComparison.Ordinal);

    /// <summary>The name that the values give, which is neither validated nor counted as a target. Null if a value is missing.</summary>
    public string? NameFor(string topic, Func<string, string?> valueOf) => Array.Exists(Fields, name => valueOf(name) is null)
        ? null
        : Field().Replace(Fill(topic), found => Escape(valueOf(found.Groups[1].Value)!));

    /// <returns>Why the record has no target, or null.</returns>
    public string? Fill(ref string topic, Func<string, string?> valueOf)
    {
        if (NameFor(topic, valueOf) is not { } target)
        {
            return $"it has no {Array.Find(Fields, name => valueOf(name) is null)} for the route {text}";
        }

        if (target is "" or "." or ".." || target.Length > TopicNameRule.LengthMax || InternalNames.HasPrefix(target))
        {
            return $"the route {text} gives no valid name: it needs {TopicNameRule.Text}, and no __ at the start";
        }

        // Brokers refuse a topic that differs from another only in dots and underscores.
        var normal = target.Replace('.', '_');
        if (_targets.Count < TargetsMax) _targets.TryAdd(normal, target);
        if (!_targets.TryGetValue(normal, out var known)) return $"the route {text} has reached its limit of {TargetsMax} targets";
        if (known != target) return $"the route {text} gives {target}, which collides with {known}";
        topic = known;
        return null;
    }

    [GeneratedRegex(@"\{field:([^{}]+)\}")]
    private static partial Regex Field();

    [GeneratedRegex("[^A-Za-z0-9._-]")]
    private static partial Regex Illegal();
}
