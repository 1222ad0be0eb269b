using System.Text.RegularExpressions;

namespace ActorBroker.Administration;

/// <summary>Makes the commands that the tool suggests safe to paste. Without the options that select the cluster, a command would act on
/// whichever one runs at the default address.</summary>
internal static partial class PrintedCommands
{
    /// <summary>Names come from clients, so they are quoted against injection.</summary>
    public static string Join(IEnumerable<string> words) => string.Join(' ', words.Select(Quoted));

    /// <summary>Adds the options to each command that a text quotes as <c>`actorbroker …`</c>.</summary>
    public static string Complete(string text, IReadOnlyList<string> options) =>
        options.Count == 0 ? text : ClusterCommand().Replace(text, command => $"{command.ValueSpan[..^1]} {Join(options)}`");

    private static string Quoted(string word) =>
        word.Length > 0 && word.All(letter => char.IsAsciiLetterOrDigit(letter) || "-_.,:=/@".Contains(letter))
        ? word
        : $"'{word.Replace("'", @"'\''", StringComparison.Ordinal)}'";

    /// <summary>Leaves out the commands that contact no cluster, those that are meant for another one, and those that name theirs.
    /// </summary>
    [GeneratedRegex(
        "`actorbroker (?!completion|security init|users hash|cluster restore|connect mirror)"
        + @"(?![^`]*(?:--help|--explain|--bootstrap|--client-config))[^`\n]+`")]
    private static partial Regex ClusterCommand();
}
