using System.Text.RegularExpressions;

namespace ActorBroker.Tests.Conventions;

/// <summary>Names of internal topics and headers are defined once: ACLs, replays and the console depend on them.</summary>
public static class StoredNames
{
    private static readonly (string Pattern, string[] DeclaredIn)[] Names =
    [
        (@"""__(?!complete"")|(-dead-letters|\.replayed)""",
            ["src/ActorBroker.Shared/Names/InternalNames.cs", "src/ActorBroker/Topics/TopicNames.cs",
                "src/ActorBroker.Messages/CausalEvent.cs", "src/ActorBroker.Shared/Formats/SchemaTag.cs"]),
        (@"""(deliver-(at|after|cancel)|(retry|dead-letter)\.[a-z-]*)""|[""}]\.(retry|dead-letters)""",
            ["src/ActorBroker.Messages/Delivery/"]),
    ];

    /// <remarks>Samples are exempt: they show applications, which have only the literal names.</remarks>
    public static IEnumerable<Finding> Duplicates(SourceFile file) =>
        from name in Names
        where !file.IsIn("src/Samples/") && !name.DeclaredIn.Any(file.IsIn)
        from Match match in Regex.Matches(file.Text, name.Pattern)
        where file.Comments[match.Index] == ' '
        select new Finding(
            file.Path, file.LineAt(match.Index), $"`{match.Value}` spells a stored name again: take it from {name.DeclaredIn[0]}.");
}
