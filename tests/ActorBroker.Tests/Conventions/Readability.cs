using System.Text.RegularExpressions;

namespace ActorBroker.Tests.Conventions;

/// <summary>The line width, and the words that identifiers must not contain.</summary>
public static partial class Readability
{
    /// <summary>The same as <c>max_line_length</c> in .editorconfig.</summary>
    public const int ColumnsMax = 140;

    /// <summary>The retired words, which are nonstandard terms that new identifiers must not contain, each with its replacement.</summary>
    private static readonly Dictionary<string, string> Retired = new(StringComparer.OrdinalIgnoreCase)
    {
        ["amnesia"] = "state loss",
        ["anew"] = "again",
        ["answer"] = "response",
        ["answered"] = "responded",
        ["anybody"] = "the actual subject",
        ["asleep"] = "passivated",
        ["awake"] = "active",
        ["board"] = "table or shared state",
        ["book"] = "table or registry",
        ["desk"] = "manager or registry",
        ["door"] = "gateway",
        ["doubted"] = "unconfirmed",
        ["doubtful"] = "unconfirmed",
        ["everybody"] = "the actual subject",
        ["felt"] = "affected",
        ["figure"] = "metric",
        ["handover"] = "leadership transfer",
        ["heir"] = "successor",
        ["hopeless"] = "unrepairable",
        ["janitor"] = "a noun for its job",
        ["keeper"] = "manager",
        ["lane"] = "queue, loop or send state",
        ["life"] = "simulation run, or process",
        ["lives"] = "simulation runs, or processes",
        ["login"] = "authentication",
        ["mail"] = "message or envelope",
        ["newcomer"] = "new member",
        ["nobody"] = "the actual subject",
        ["pace"] = "interval or rate",
        ["paced"] = "fixed-rate",
        ["question"] = "request",
        ["rights"] = "permissions",
        ["rise"] = "increase or bump",
        ["settled"] = "stable, final or acknowledged",
        ["somebody"] = "the actual subject",
        ["stranger"] = "unauthenticated client",
        ["troubled"] = "failing",
        ["unsettled"] = "unstable",
        ["upkeep"] = "maintenance or retention",
        ["warden"] = "watchdog",
        ["whoever"] = "the actual subject",
        ["wish"] = "request",
        ["wishes"] = "requests",
    };

    /// <summary>Akka's names, and those that the manual or the templates show.</summary>
    private static readonly string[] Exempt =
        ["Nobody", "IsNobody", "InternalCurrentActorCellKeeper", "Door", "DropAnswer", "Felt", "AnswerAsync", "RegistryAnswer"];

    /// <summary>The lines of a multi-line string are exempt, because breaking one would change the string.</summary>
    public static IEnumerable<Finding> LongLines(SourceFile file)
    {
        var (lines, code, comments) = (file.Text.Split('\n'), file.Code.Split('\n'), file.Comments.Split('\n'));
        var isInString = false;
        for (var i = 0; i < lines.Length && !file.IsGenerated; i++)
        {
            var isOnlyText = isInString && string.IsNullOrWhiteSpace(code[i]) && string.IsNullOrWhiteSpace(comments[i]);
            isInString = isOnlyText || lines[i].EndsWith("\"\"\"", StringComparison.Ordinal);
            if (lines[i].Length > ColumnsMax && !isOnlyText)
            {
                yield return new Finding(file.Path, i + 1, $"{lines[i].Length} columns, at most {ColumnsMax}: give its steps names.");
            }
        }
    }

    public static IEnumerable<Finding> RetiredWords(SourceFile file) =>
        from identifier in Identifier().Matches(file.IsGenerated ? "" : file.Code)
        from word in Word().Matches(identifier.Value.Replace("andOver", "andover", StringComparison.Ordinal))
        let term = Retired.GetValueOrDefault(word.Value) ?? Retired.GetValueOrDefault(word.Value.TrimEnd('s'))
        where term is not null && !Exempt.Contains(identifier.Value)
        select new Finding(file.Path, file.LineAt(identifier.Index), $"`{identifier.Value}` has a retired word: write {term}.");

    [GeneratedRegex(@"\b[A-Za-z_]\w*")]
    private static partial Regex Identifier();

    [GeneratedRegex("[A-Z]?[a-z]+")]
    private static partial Regex Word();
}
