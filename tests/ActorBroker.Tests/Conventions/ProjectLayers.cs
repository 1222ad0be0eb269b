using System.Text.RegularExpressions;

namespace ActorBroker.Tests.Conventions;

/// <summary>The diagram and the table under "Source layout" in the architecture page, with which the project files must agree.</summary>
internal sealed class ProjectLayers
{
    public const string Page = "docs/development/architecture.md";
    private readonly ILookup<string, string> _arrows;
    private readonly Dictionary<string, string> _opensTo;

    /// <summary>The highest first.</summary>
    private readonly List<string[]> _layers;

    public ProjectLayers(string page)
    {
        var section = page.Split("\n## Source layout\n")[1].Split("\n## ")[0];
        _layers = [.. Regex.Matches(section, @"subgraph .*\n(.*)").Select(layer => NamesIn(layer.Groups[1].Value))];
        var arrows = from line in Regex.Matches(section, "(.+) --> (.+)")
                     from user in NamesIn(line.Groups[1].Value)
                     from used in NamesIn(line.Groups[2].Value)
                     select (user, used);
        _arrows = arrows.ToLookup(arrow => arrow.user, arrow => arrow.used);
        _opensTo = Regex.Matches(section, @"(?m)^\| `([\w.]+)` \|.*\|(.*)\|$")
            .ToDictionary(row => row.Groups[1].Value, row => row.Groups[2].Value.Trim());
    }

    public IEnumerable<string> Projects => _opensTo.Keys;

    /// <summary>The name that the page uses for a project file or an assembly.</summary>
    public static string NameOf(string project) => Regex.Replace(project, @"^.*/|\.csproj$", "") switch
    {
        "ActorBroker" => "Broker",
        "actorbroker-node" => "Node",
        "actorbroker-query" => "Query",
        var name => name.Replace("ActorBroker.", "", StringComparison.Ordinal),
    };

    public IEnumerable<Finding> Find(SourceFile project)
    {
        var name = NameOf(project.Path);
        var problems = _opensTo.ContainsKey(name) ? OfReferences(name, project).Concat(OfInternals(name, project)) : ["has no row"];
        return problems.Select(problem => new Finding(project.Path, 1, $"{name} {problem}: see \"Source layout\" in {Page}."));
    }

    private static string[] NamesIn(string text) => [.. Regex.Matches(text, @"[\w.]+").Select(name => name.Value)];

    private IEnumerable<string> OfReferences(string name, SourceFile project)
    {
        string[] referenced = [.. ProjectFiles.Items(project, "ProjectReference").Select(item => NameOf(item.Value))];
        return
        [
            .. referenced.Where(used => !Reaches(name, used)).Select(used => $"references {used}, to which no arrow leads"),
            .. _arrows[name].Except(referenced).Select(used => $"has an arrow to {used}, but no reference"),
            .. _arrows[name].Where(used => LayerOf(name) < 0 || LayerOf(used) < LayerOf(name)).Select(used => $"is not above {used}"),
        ];
    }

    private IEnumerable<string> OfInternals(string name, SourceFile project)
    {
        if (_opensTo[name] == "all") return [];
        var listed = NamesIn(_opensTo[name]);
        string[] opened = [.. ProjectFiles.Items(project, "InternalsVisibleTo")
            .Where(item => !Repository.Exists($"tests/{item.Value}")).Select(item => NameOf(item.Value))];
        return
        [
            .. opened.Except(listed).Select(user => $"opens its internals to {user}, which its row does not list"),
            .. listed.Except(opened).Select(user => $"does not open its internals to {user}, which its row lists"),
            .. listed.Where(user => !Reaches(user, name)).Select(user => $"lists {user}, from which no arrow leads to it"),
        ];
    }

    private int LayerOf(string name) => _layers.FindIndex(layer => layer.Contains(name));

    private bool Reaches(string user, string used)
    {
        List<string> reached = [user];
        for (var i = 0; i < reached.Count; i++) reached.AddRange([.. _arrows[reached[i]].Except(reached)]);
        return reached.Contains(used);
    }
}
