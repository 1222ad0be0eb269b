using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using ActorBroker.Administration;
using ActorBroker.Messages;

namespace ActorBroker.Cli.Commands;

/// <summary>Options with bounds and a message that says what is allowed.</summary>
internal static class OptionFactory
{
    public static Option<string?> Text(string name, string help, string argument) => new(name) { Description = help, HelpName = argument };

    public static Option<bool> Flag(string name, string help) => new(name) { Description = help };

    /// <summary>May be given several times.</summary>
    public static Option<string[]> Many(string name, string help, string argument) => new(name)
    {
        Description = help,
        HelpName = argument,
        Arity = ArgumentArity.OneOrMore,
        AllowMultipleArgumentsPerToken = true,
    };

    public static Option<string> Choice(string name, string help, string byDefault, params string[] choices)
    {
        var option = new Option<string>(
            name)
        { Description = help, HelpName = string.Join('|', choices), DefaultValueFactory = _ => byDefault };
        option.Validators.Add(result =>
        {
            if (result.Tokens.Count == 1 && !choices.Contains(result.Tokens[0].Value))
            {
                result.AddError($"{name} {result.Tokens[0].Value} is not one of {string.Join(", ", choices)}");
            }
        });
        return option;
    }

    /// <param name="argument">SECONDS, MS and BYTES also accept a unit, as in <c>5m</c> or <c>10 GiB</c>.</param>
    public static Option<long?> Number(string name, string help, string argument, long min, long max) => new(name)
    {
        Description = help,
        HelpName = argument,
        CustomParser = result => Parse(result, name, argument, min, max),
    };

    public static Option<long> Number(string name, string help, string argument, long min, long max, long byDefault) => new(name)
    {
        Description = help,
        HelpName = argument,
        DefaultValueFactory = _ => byDefault,
        CustomParser = result => Parse(result, name, argument, min, max) ?? 0,
    };

    /// <summary>A node ID, or a comma-separated list of them.</summary>
    public static Option<NodeId[]> Nodes(string name, string help) => new(name)
    {
        Description = help,
        HelpName = "NODE[,NODE]",
        CustomParser = result =>
        {
            var text = result.Tokens.Count == 1 ? result.Tokens[0].Value : "";
            NodeId[] nodes =
                [.. text.Split(',').Select(
                    each => new NodeId(int.TryParse(each, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : -1))];
            if (!nodes.Contains(NodeId.None)) return nodes;
            result.AddError($"{name} {text} is not a node ID or a comma-separated list of node IDs");
            return [];
        },
    };

    public static Option<long> Bytes(string name, string help, long min, long max, long byDefault) =>
        Number(name, help, "BYTES", min, max, byDefault);

    /// <summary>Reads <c>k=v</c> pairs.</summary>
    /// <exception cref="UsageException">One has no equals sign.</exception>
    public static IReadOnlyList<KeyValuePair<string, string>> Pairs(string option, string[]? texts) => [.. (texts ?? []).Select(text =>
    {
        var equals = text.IndexOf('=', StringComparison.Ordinal);
        return equals > 0
            ? KeyValuePair.Create(text[..equals], text[(equals + 1)..])
            : throw new UsageException($"{option} '{text}' is not NAME=VALUE");
    })];

    /// <summary>As <see cref="Pairs"/>, for settings: the last value of a name counts.</summary>
    public static Dictionary<string, string> Settings(string option, string[]? texts) =>
        Pairs(option, texts).GroupBy(pair => pair.Key).ToDictionary(same => same.Key, same => same.Last().Value);

    private static long? Parse(ArgumentResult result, string name, string argument, long min, long max)
    {
        var text = result.Tokens.Count == 1 ? result.Tokens[0].Value : "";
        var value = Plain(text) ?? WithUnit(text, argument);
        if (value is not null && value >= min && value <= max) return value;
        result.AddError(max == long.MaxValue
            ? $"{name} {text} is not a number from {min} on"
            : $"{name} {text} is not a number from {min} to {max}");
        return null;
    }

    private static long? Plain(string text) =>
        long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var value) ? value : null;

    private static long? WithUnit(string text, string argument) => argument switch
    {
        "BYTES" => Quantities.BytesOf(text),
        "MS" => Quantities.MillisecondsOf(text),
        "SECONDS" when Quantities.MillisecondsOf(text) is { } ms && ms % 1000 == 0 => ms / 1000,
        _ => null,
    };
}
