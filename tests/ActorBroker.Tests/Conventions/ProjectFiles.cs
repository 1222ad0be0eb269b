using System.Xml.Linq;

namespace ActorBroker.Tests.Conventions;

/// <summary>Reads project files, and checks their packages and source files.</summary>
public static class ProjectFiles
{
    /// <summary>Allowed packages of the projects that limit their dependencies.</summary>
    private static readonly Dictionary<string, string[]> AllowedPackages = new Dictionary<string, string[]>
    {
        ["ActorBroker.Log"] = ["K4os.Compression.LZ4", "Snappier", "System.IO.Hashing", "ZstdSharp.Port"],
        ["ActorBroker.Shared"] = [],
        ["ActorBroker.Kafka"] = [],
        ["ActorBroker.Raft"] = [],
        ["ActorBroker.Messages"] = ["Akka.Remote"],
        ["ActorBroker"] = ["Akka.Cluster", "Akka.Persistence", "Microsoft.IdentityModel.JsonWebTokens"],
    };

    /// <summary>The projects that each sample or template may reference. The architecture page has those of the product.</summary>
    private static readonly Dictionary<string, string[]> SampleReferences = new()
    {
        ["Samples"] = ["Streams", "Connect"],
        ["Samples.Bank"] = ["Node", "Persistence"],
        ["Samples.Bookshop"] = ["Node", "Streams"],
        ["Samples.Orders"] = ["Client.Schemas"],
        ["Samples.Retries"] = ["Client"],
        ["Samples.Shop"] = ["Hosting"],
        ["My-App.Tests"] = ["My-App"],
    };

    public static IEnumerable<Finding> ForbiddenSampleReferences(SourceFile sample) =>
        from item in Items(sample, "ProjectReference")
        let used = ProjectLayers.NameOf(item.Value)
        where !SampleReferences.GetValueOrDefault(ProjectLayers.NameOf(sample.Path), []).Contains(used)
        select new Finding(sample.Path, item.Line, $"it references {used}, which {nameof(SampleReferences)} does not list for it.");

    public static IEnumerable<Finding> ForbiddenPackages(SourceFile project)
    {
        var name = Path.GetFileNameWithoutExtension(project.Path);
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

    /// <summary>Files under src that another project than their own compiles. Tests may share their support files, and compile
    /// those of a template, which are in no assembly.</summary>
    public static IEnumerable<Finding> ForeignSources(SourceFile project) => Items(project, "Compile")
        .Where(item => project.IsIn("src/") || item.Value.Contains("src/", StringComparison.Ordinal))
        .Where(item => project.IsIn("src/") || !item.Value.Contains("src/ActorBroker.Templates/", StringComparison.Ordinal))
        .Select(item => new Finding(project.Path, item.Line, $"it compiles {item.Value}: reference that file's project instead."));

    /// <summary>What the items of one kind include, with forward slashes.</summary>
    public static IEnumerable<(string Value, int Line)> Items(SourceFile project, string kind) =>
        from item in Elements(project, kind)
        from value in item.Attribute("Include")?.Value.Split(';') ?? []
        select (value.Replace('\\', '/'), LineOf(item));

    private static IEnumerable<XElement> Elements(SourceFile project, string name) =>
        XDocument.Parse(project.Text, LoadOptions.SetLineInfo).Descendants().Where(element => element.Name.LocalName == name);

    private static int LineOf(XElement element) => ((System.Xml.IXmlLineInfo)element).LineNumber;
}
