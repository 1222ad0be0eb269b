using System.Xml.Linq;

namespace ActorBroker.Tests.Conventions;

/// <summary>Allowed project references, and central package versions.</summary>
public static class ProjectFiles
{
    /// <summary>What each project under src may reference directly. Any other project reference is a violation.</summary>
    public static readonly IReadOnlyDictionary<string, string[]> MayReference = new Dictionary<string, string[]>
    {
        ["ActorBroker.Log"] = [],
        ["ActorBroker.Kafka"] = [],
        ["ActorBroker.Raft"] = [],
        ["ActorBroker.Messages"] = ["ActorBroker.Log"],
        ["ActorBroker.Objects"] = ["ActorBroker.Log"],
        ["ActorBroker.Client"] = ["ActorBroker.Messages", "ActorBroker.Kafka", "ActorBroker.Log"],
        ["ActorBroker"] =
            ["ActorBroker.Messages", "ActorBroker.Kafka", "ActorBroker.Log", "ActorBroker.Objects", "ActorBroker.Raft",
                "ActorBroker.SchemaRegistry"],
        ["ActorBroker.AkkaStreams"] = ["ActorBroker.Client"],
        ["ActorBroker.Client.Hosting"] = ["ActorBroker.Client"],
        ["ActorBroker.Client.Schemas"] = ["ActorBroker.Client.Hosting"],
        ["ActorBroker.Persistence"] = ["ActorBroker.Client.Hosting"],
        ["ActorBroker.Streams"] = ["ActorBroker.AkkaStreams", "ActorBroker.Client"],
        ["ActorBroker.SchemaRegistry"] = ["ActorBroker.Client"],
        ["ActorBroker.Connect"] = ["ActorBroker.Client", "ActorBroker.Objects", "ActorBroker.SchemaRegistry"],
        ["ActorBroker.Tables"] = ["ActorBroker.Connect"],
        ["ActorBroker.Links"] = ["ActorBroker.Client"],
        ["ActorBroker.Aspire"] = [],
        ["ActorBroker.Hosting"] = ["ActorBroker", "ActorBroker.Client", "ActorBroker.Client.Hosting"],
        ["ActorBroker.Samples.Bank"] = ["ActorBroker.Node", "ActorBroker.Persistence"],
        ["ActorBroker.Samples.Orders"] = ["ActorBroker.Client.Schemas"],
        ["ActorBroker.Samples.Shop"] = ["ActorBroker.Hosting"],
        ["ActorBroker.Samples.Retries"] = ["ActorBroker.Client"],
        ["ActorBroker.Samples.Bookshop"] = ["ActorBroker.Node", "ActorBroker.Streams"],
        ["ActorBroker.Samples"] = ["ActorBroker.Streams", "ActorBroker.Connect"],
        ["ActorBroker.Templates"] = [],
        ["My-App"] = [],
        ["My-App.Tests"] = ["My-App"],
        ["ActorBroker.WebConsole"] = ["ActorBroker", "ActorBroker.Backup", "ActorBroker.SchemaRegistry"],
        ["ActorBroker.Node"] =
            ["ActorBroker", "ActorBroker.Connect", "ActorBroker.WebConsole", "ActorBroker.SchemaRegistry", "ActorBroker.Tables"],
        ["ActorBroker.Query"] = ["ActorBroker.Cli", "ActorBroker.Tables"],
        ["ActorBroker.Backup"] = ["ActorBroker.Client", "ActorBroker.Objects"],
        ["ActorBroker.Cli"] =
            ["ActorBroker.Backup", "ActorBroker.Client", "ActorBroker.Connect", "ActorBroker.Kafka", "ActorBroker.Links", "ActorBroker.Log",
                "ActorBroker.SchemaRegistry"],
    };

    /// <summary>Allowed packages of the projects that limit their dependencies.</summary>
    private static readonly Dictionary<string, string[]> AllowedPackages = new Dictionary<string, string[]>
    {
        ["ActorBroker.Log"] = ["K4os.Compression.LZ4", "Snappier", "System.IO.Hashing", "ZstdSharp.Port"],
        ["ActorBroker.Kafka"] = [],
        ["ActorBroker.Raft"] = [],
        ["ActorBroker.Messages"] = ["Akka.Remote"],
        ["ActorBroker"] = ["Akka.Cluster", "Akka.Persistence", "Microsoft.IdentityModel.JsonWebTokens"],
    };

    public static IEnumerable<Finding> ForbiddenReferences(SourceFile project)
    {
        var name = Path.GetFileNameWithoutExtension(project.Path);
        if (!MayReference.TryGetValue(name, out var allowed))
        {
            yield return new Finding(
                project.Path, 1, $"project {name} has no place in the layering: add it to {nameof(ProjectFiles)}.{nameof(MayReference)}.");
            yield break;
        }

        foreach (var (target, line) in References(project).Where(reference => !allowed.Contains(reference.Name)))
        {
            yield return new Finding(project.Path, line, $"{name} must not reference {target}; it may reference "
                + $"{(allowed.Length == 0 ? "nothing of ours" : string.Join(", ", allowed))}. Move the code, or pass what is needed as an "
                + "argument.");
        }

        if (!AllowedPackages.TryGetValue(name, out var packages)) yield break;
        foreach (var package in Elements(project, "PackageReference")
            .Where(package => !packages.Contains(package.Attribute("Include")?.Value)))
        {
            yield return new Finding(
                project.Path, LineOf(package), $"{name} must not take package {package.Attribute("Include")?.Value}; it may take "
                + $"{(packages.Length == 0 ? "none" : string.Join(", ", packages))}.");
        }
    }

    /// <summary>A version anywhere but in Directory.Packages.props.</summary>
    public static IEnumerable<Finding> StrayVersions(SourceFile project)
    {
        foreach (var package in Elements(project, "PackageReference").Concat(Elements(project, "PackageVersion")))
        {
            var isVersioned = package.Attribute("Version") is not null || package.Attribute("VersionOverride") is not null
                || package.Elements().Any(e => e.Name.LocalName.StartsWith("Version", StringComparison.Ordinal));
            if (isVersioned || package.Name.LocalName == "PackageVersion")
            {
                yield return new Finding(project.Path, LineOf(package),
                    $"version of {(package.Attribute("Include") ?? package.Attribute("Update"))?.Value}: write it in "
                        + "Directory.Packages.props.");
            }
        }
    }

    private static IEnumerable<(string Name, int Line)> References(SourceFile project)
    {
        foreach (var reference in Elements(project, "ProjectReference"))
        {
            yield return (Path.GetFileNameWithoutExtension(((string?)reference.Attribute("Include") ?? "").Replace('\\', '/')),
                LineOf(reference));
        }
    }

    private static IEnumerable<XElement> Elements(SourceFile project, string name) =>
        XDocument.Parse(project.Text, LoadOptions.SetLineInfo).Descendants().Where(element => element.Name.LocalName == name);

    private static int LineOf(XElement element) => ((System.Xml.IXmlLineInfo)element).LineNumber;
}
