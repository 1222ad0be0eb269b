using ActorBroker.Messages.Configuration;
using Akka.Configuration;
using Akka.Configuration.Hocon;

namespace ActorBroker.Configuration;

/// <summary>Checks settings against reference.conf. Akka's settings are not checked.</summary>
/// <param name="equivalentOf">Returns the ActorBroker setting for a Kafka setting; null for any other key.</param>
internal sealed class KnownSettings(Config reference, Func<string, string?> equivalentOf)
{
    private const string SeeReference = "See docs/reference/settings.md, and docs/upgrade-notes.md for names that have changed";
    private const int ShortNameMax = 5;

    /// <summary>The top-level sections of nodes and of clients, which may share an actor system.</summary>
    private static readonly string[] Sections = ["broker", "akka", "actorbroker"];

    /// <param name="isAlone">Whether only a node reads this configuration.</param>
    /// <exception cref="NodeStartException">A setting is unknown, or a section where a value belongs, or the other way round.</exception>
    public void Check(HoconDocument document, bool isAlone)
    {
        foreach (var (name, value) in document.Config.Root.GetObject().Items)
        {
            if (name == "broker")
            {
                Check(document, ["broker"], value, reference.GetValue("broker"));
            }
            else if (isAlone && !Sections.Contains(name) && !document.Used.Contains(name))
            {
                throw KafkaSetting(document, name, value)
                    ?? SettingError(document, [name], $"is unknown, and nothing refers to it. {Advice([name])}");
            }
        }
    }

    private void Check(HoconDocument document, string[] path, HoconValue given, HoconValue known)
    {
        if (known.GetObject() is not { } section)
        {
            if (known.IsString() ? !given.IsString() : given.IsObject())
            {
                throw SettingError(document, path, $"takes one value, not a {(given.IsObject() ? "section" : "list")}");
            }

            return;
        }

        if (section.Items.ContainsKey("class") || section.Items.ContainsKey("type"))
        {
            return;    // a plug-in or a dispatcher: Akka reads it
        }

        if (section.GetKey(SettingsReader.AnyName) is { } any && any.IsString())
        {
            return;    // free-form keys with dots, which their reader validates
        }

        foreach (var (name, value) in given.GetObject()?.Items
            ?? throw SettingError(document, path, "is a section: its settings go in braces"))
        {
            string[] inner = [.. path, name];
            var shape = section.GetKey(name) ?? section.GetKey(SettingsReader.AnyName);
            Check(
                document, inner, value, shape ?? throw KafkaSetting(document, string.Join('.', inner), value) ?? Unknown(document, inner));
        }
    }

    private NodeStartException? KafkaSetting(HoconDocument document, string path, HoconValue value) =>
        Paths(path, value).FirstOrDefault(key => equivalentOf(key) is not null) is { } found
            ? SettingError(document, found.Split('.'), $"is a Kafka setting. Here: {equivalentOf(found)}. See docs/coming-from-kafka.md")
            : null;

    private NodeStartException Unknown(HoconDocument document, string[] path) =>
        SettingError(document, path, $"is unknown. {Advice(path)}");

    private static NodeStartException SettingError(HoconDocument document, string[] path, string what) =>
        new($"{document.LocationOf(path)}: {string.Join('.', path)} {what}");

    private static IEnumerable<string> Paths(string path, HoconValue value) =>
        value.GetObject() is { } section ? section.Items.SelectMany(item => Paths($"{path}.{item.Key}", item.Value)).Prepend(path) : [path];

    /// <summary>Proposes one setting only for a mistyped or misplaced name. The nearest setting to any other name may mean something
    /// else, so the operator gets a choice.</summary>
    private string Advice(string[] path)
    {
        var known = Paths("broker", reference.GetValue("broker")).Concat(path.Length == 1 ? ["akka"] : []);
        if (Corrected(string.Join('.', path), known) is { } meant)
        {
            return $"Did you mean {meant}?";
        }

        var section = string.Join('.', path[..^1]);
        if (path.Length == 1 || reference.GetValue(section)?.GetObject() is not { } siblings)
        {
            return SeeReference;
        }

        string[] names = [.. siblings.Items.Where(item => !IsReadByAkka(item.Value)).Select(item => item.Key)];
        var words = path[^1].Split('-');
        var mostAlike = names.GroupBy(name => name.Split('-').Intersect(words).Count()).MaxBy(group => group.Key);
        return mostAlike is not null && mostAlike.Key * 2 > words.Length
            ? $"Similar names in {section}: {string.Join(", ", mostAlike)}. {SeeReference}"
            : $"The names in {section}: {string.Join(", ", names)}. {SeeReference}";
    }

    private static bool IsReadByAkka(HoconValue value) =>
        value.GetObject()?.Items.Keys.Any(key => key is "class" or "type" or "mailbox-type") == true;

    /// <summary>Compares the last segment first, then the whole path: <c>broker.prot</c> becomes <c>broker.http.port</c>.</summary>
    private static string? Corrected(string path, IEnumerable<string> known) => known
        .Where(candidate => IsTypo(LastSegment(path), LastSegment(candidate)))
        .MinBy(candidate =>
            (NameSuggestions.Distance(LastSegment(candidate), LastSegment(path)), NameSuggestions.Distance(candidate, path)));

    /// <summary>Two edits turn a short name into another word, unless they only swap its letters.</summary>
    private static bool IsTypo(string typed, string name) => NameSuggestions.Distance(typed, name) switch
    {
        <= 1 => true,
        2 => name.Length > ShortNameMax || typed.Order().SequenceEqual(name.Order()),
        _ => false,
    };

    private static string LastSegment(string path) => path[(path.LastIndexOf('.') + 1)..];
}
