using Akka.Configuration;
using Akka.Configuration.Hocon;

namespace ActorBroker.Messages.Configuration;

/// <summary>A HOCON document whose substitutions are resolved against itself, then the defaults, then the environment.</summary>
internal sealed class HoconDocument
{
    private const int DepthMax = 200;
    private readonly HoconSection _root;
    private readonly Config _defaults;
    private readonly HashSet<string> _used = [];
    private int _depth;

    /// <exception cref="HoconException">The text is broken, or a reference leads nowhere; the message names the line.</exception>
    public HoconDocument(HoconSource source, Config defaults)
    {
        _root = HoconReader.Read(source);
        _defaults = defaults;
        Config = new Config(new HoconRoot(ValueOf(Resolve(_root))));
    }

    public Config Config { get; }

    /// <summary>The top-level keys that substitutions refer to.</summary>
    public IReadOnlySet<string> Used => _used;

    /// <summary>The source location of a key or its nearest enclosing section, or null.</summary>
    public string? LocationOf(IEnumerable<string> path)
    {
        HoconAssignment? place = null;
        HoconSection? section = _root;
        foreach (var name in path)
        {
            if (section is null || !section.Keys.TryGetValue(name, out var key))
            {
                break;
            }

            place = key.AssignedValues[^1];
            section = place.Section;
        }

        return place?.Location;
    }

    private HoconObject Resolve(HoconSection section)
    {
        var resolved = new HoconObject();
        foreach (var (name, key) in section.Keys)
        {
            if (Resolve(key, key.Count) is { } value)
            {
                resolved.Items[name] = value;
            }
        }

        return resolved;
    }

    /// <returns>The key's value after its first <paramref name="count"/> assignments, or null.</returns>
    private HoconValue? Resolve(HoconKey key, int count)
    {
        var outer = key.Count;
        for (var last = count - 1; last >= 0; last--)
        {
            key.Count = last;
            var value = Resolve(key.AssignedValues[last]);
            key.Count = outer;
            if (value?.GetObject() is { } section && Resolve(key, last)?.GetObject() is { } earlier)
            {
                return ValueOf(Merge([earlier, section]));
            }

            if (value is not null)
            {
                return value;
            }
        }

        return null;
    }

    /// <returns>Null if the value has only unresolved optional substitutions.</returns>
    private HoconValue? Resolve(HoconAssignment given)
    {
        if (++_depth > DepthMax)
        {
            throw new HoconException($"{given.Location}: its references lead through more than {DepthMax} others");
        }

        var parts = given.Parts.Select(part => part switch
        {
            HoconSection section => ValueOf(Resolve(section)),
            List<HoconAssignment> items => ValueOf(ListOf(items.Select(Resolve).OfType<HoconValue>())),
            HoconReference reference => Find(reference, given),
            _ => ValueOf(new HoconLiteral { Value = (string)part }),
        }).OfType<HoconValue>().ToArray();
        _depth--;
        if (parts.Length <= 1)
        {
            return parts.FirstOrDefault();
        }

        // Whitespace between concatenated sections or lists is ignored.
        var joined = parts.Where(part => !part.IsString() || !string.IsNullOrWhiteSpace(part.GetString())).ToArray();
        return joined switch
        {
            _ when parts.All(part => part.IsString()) =>
                ValueOf(new HoconLiteral { Value = string.Concat(parts.SelectMany(part => part.Values).Select(part => part.GetString())) }),
            _ when joined.All(part => part.IsObject()) => ValueOf(Merge(joined.Select(part => part.GetObject()))),
            _ when joined.All(part => !part.IsObject() && !part.IsString()) => ValueOf(ListOf(joined.SelectMany(part => part.GetArray()))),
            _ => throw new HoconException(
                $"{given.Location}: text, lists and sections cannot be joined. Is a comma or a line's end missing?"),
        };
    }

    private HoconValue? Find(HoconReference reference, HoconAssignment from)
    {
        _used.Add(reference.Path[0]);
        var name = string.Join('.', reference.Path);
        var value = (reference.Scope.Length > 0 ? Find([.. reference.Scope, .. reference.Path]) : null) ?? Find(reference.Path)
            ?? _defaults.GetValue(name);
        if (value is null && Environment.GetEnvironmentVariable(name) is { } text)
        {
            value = ValueOf(new HoconLiteral { Value = text });
        }

        return value is not null || reference.IsOptional
            ? value
            : throw new HoconException(
                $"{from.Location}: ${{{name}}} is set neither here nor in the environment, or refers to itself. If it may be missing, "
                    + "write "
                    + $"${{?{name}}}.");
    }

    private HoconValue? Find(string[] path)
    {
        var section = _root;
        for (var i = 0; section.Keys.TryGetValue(path[i], out var key); i++)
        {
            if (i < path.Length - 1 && key.AssignedValues is [{ Section: { } inner }])
            {
                section = inner;
                continue;
            }

            return path[(i + 1)..].Aggregate(Resolve(key, key.Count), (value, name) => value?.GetChildObject(name));
        }

        return null;
    }

    private static HoconObject Merge(IEnumerable<HoconObject> sections)
    {
        var merged = new HoconObject();
        foreach (var section in sections)
        {
            merged.Merge(section);
        }

        return merged;
    }

    private static HoconArray ListOf(IEnumerable<HoconValue> items)
    {
        var list = new HoconArray();
        list.AddRange(items);
        return list;
    }

    private static HoconValue ValueOf(IHoconElement element) => new([element], adoptedFromFallback: false);
}
