using System.Text;

namespace ActorBroker.Node.Tests.Documentation;

/// <summary>Renders a <c>reference.conf</c> as one Markdown table per section, with its comments as descriptions.</summary>
internal static class SettingsReference
{
    private static readonly string[] AkkaSettings =
        ["loglevel", "remote.dot-netty.tcp.", "cluster.seed-nodes", "cluster.split-brain-resolver."];

    public static string Render(string conf)
    {
        var entries = Read(conf).Where(IsForUsers).ToArray();
        var page = new StringBuilder();
        foreach (var section in entries.Where(entry => entry.Value is not null).GroupBy(entry => entry.Section))
        {
            var comment = section.Key == entries[0].Path ? "" : entries.FirstOrDefault(entry => entry.Path == section.Key)?.Comment;
            page.Append("\n## ").Append(section.Key).Append("\n\n");
            if (comment is { Length: > 0 })
            {
                page.Append(comment).Append("\n\n");
            }

            page.Append("| Setting | Default | Description |\n| --- | --- | --- |\n").AppendJoin("", section.Select(Row));
        }

        return page.ToString();
    }

    private static string Row(Entry entry) => $"| `{entry.Path}` | `{entry.Value}` | {Markdown.Cell(entry.Comment)} |\n";

    /// <summary>Leaves out dispatchers, plug-ins and the tuning of Akka.</summary>
    private static bool IsForUsers(Entry entry) => entry.Path.Split('.', 2) is ["akka", var rest]
        ? AkkaSettings.Any(name => rest.StartsWith(name, StringComparison.Ordinal))
        : !entry.Path.Split('.', '-').Any(word => word is "dispatcher" or "mailbox" or "journal");

    private static IEnumerable<Entry> Read(string conf)
    {
        List<string> path = [], comment = [];
        foreach (var line in conf.Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        {
            if (line[0] == '#')
            {
                comment.Add(line[1..].Trim());
                continue;
            }

            var (section, name, text) = (string.Join('.', path), line.Split(' ')[0], string.Join(' ', comment));
            comment.Clear();
            if (line == "}")
            {
                path.RemoveAt(path.Count - 1);
            }
            else if (line.EndsWith('{'))
            {
                path.Add(name);
                yield return new Entry(section, name, name is "listeners" or "write-keys" ? "{}" : null, text);
            }
            else if (path[^1] != "\"*\"")
            {
                yield return new Entry(section, name, line.EndsWith('}') ? "{}" : line.Split('=', 2)[1].Trim(), text);
            }
        }
    }

    /// <param name="Value">Null for a section.</param>
    private sealed record Entry(string Section, string Name, string? Value, string Comment)
    {
        public string Path => $"{Section}.{Name}".TrimStart('.');
    }
}
