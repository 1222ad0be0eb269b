using System.Text.RegularExpressions;

namespace ActorBroker.Site;

/// <summary>Writes what DocFX builds the site from: the README, all that its links reach, and the navigation.</summary>
/// <remarks>Linked source files and folders become pages, so that the site needs no hosted repository. Paths are relative to the
/// repository, which is the working directory.</remarks>
/// <param name="tracked">The files that git tracks. A folder's page lists only those, so that no local key or data is published.</param>
internal sealed class SiteInput(string folder, string[] tracked)
{
    private const string Index = "docs/README.md";

    /// <summary>Matches code too, so that nothing in it is taken for a link.</summary>
    private const string CodeOrLink = """(?ms)^ *```.*?^ *```|`[^`\n]*`|(?<=\]\(|<img src=")(?<target>[^:#)"\s]+)(?=[#)"])""";

    private readonly HashSet<string> _added = [];

    public void Write()
    {
        Add("README.md");
        File.WriteAllText(Destination("toc.md"), $"# [Manual]({Index})\n# [API reference](api/ActorBroker.Client.yml)\n");
        File.WriteAllLines(Destination("docs/toc.md"), Navigation().Prepend("# [Overview](README.md)"));
    }

    /// <summary>Each entry of the index is a group, with the pages that its entry page lists.</summary>
    private static IEnumerable<string> Navigation() => ListedOn("README.md").SelectMany(
        entry => ListedOn(entry.Path).Select(page => $"## [{page.Title}]({page.Path})").Prepend($"# [{entry.Title}]({entry.Path})"));

    /// <summary>The list under a page's last heading, "Pages". Paths are relative to docs.</summary>
    private static IEnumerable<(string Title, string Path)> ListedOn(string page) =>
        from item in Regex.Matches(Regex.Split(File.ReadAllText($"docs/{page}"), @"(?m)^## Pages\r?$")[1], @"(?m)^\* \[(.+?)\]\((.+?)\)")
        let path = Path.GetRelativePath("docs", Path.Join("docs", Path.GetDirectoryName(page), item.Groups[2].Value))
        select (item.Groups[1].Value, path.Replace('\\', '/'));

    /// <returns>The path in DocFX's input.</returns>
    private string Add(string path)
    {
        var extension = Path.GetExtension(path);

        // Web servers hide folders such as .ci.
        var name = path == "README.md" ? "index.md" : extension is ".md" or ".png" ? path : $"source/{path.TrimStart('.')}.md";
        if (!_added.Add(path)) return name;
        if (extension == ".png") File.Copy(path, Destination(name));
        else File.WriteAllText(Destination(name), extension == ".md" ? Page(path) : SourcePage(path));
        return name;
    }

    /// <summary>A dead link stays as it is, for DocFX to report.</summary>
    private string Page(string path) => Regex.Replace(File.ReadAllText(path), CodeOrLink, match =>
    {
        var target = Path.Join(Path.GetDirectoryName(path), match.Value);
        return match.Groups["target"].Success && Path.Exists(target) ? LinkTo(target) : match.Value;
    });

    private string SourcePage(string path)
    {
        var body = Directory.Exists(path)
            ? string.Join('\n', tracked.Where(file => file.StartsWith($"{path}/", StringComparison.Ordinal) && File.Exists(file))
                .Select(file => $"* [{file[(path.Length + 1)..]}]({LinkTo(file)})"))
            : $"``````{(path.EndsWith(".cs", StringComparison.Ordinal) ? "csharp" : "text")}\n{File.ReadAllText(path).TrimEnd()}\n``````";
        return $"---\n_noindex: true\nlayout: landing\n---\n# {Path.GetFileName(path)}\n\n`{path}`\n\n{body}\n";
    }

    /// <summary>To DocFX, "~" is the folder of docfx.json.</summary>
    private string LinkTo(string path) => $"~/../../{folder}/{Add(Path.GetRelativePath(".", path).Replace('\\', '/').TrimEnd('/'))}";

    private string Destination(string name)
    {
        var path = Path.Join(folder, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        return path;
    }
}
