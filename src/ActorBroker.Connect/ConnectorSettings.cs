using System.Globalization;
using System.Text.RegularExpressions;
using Akka.Configuration.Hocon;

namespace ActorBroker.Connect;

/// <summary>Reads a connector's settings and resolves their secrets. A setting that is never read is rejected as unknown.</summary>
/// <remarks>Every method throws a <see cref="ConnectorException"/> for a missing or invalid setting.</remarks>
public sealed partial class ConnectorSettings(IReadOnlyDictionary<string, string> given, ConnectOptions options)
{
    /// <summary>Without a required prefix, a connector's author could exfiltrate any environment variable of the worker.</summary>
    private const string VariablePrefix = "CONNECT_";
    private readonly SortedSet<string> _known = new(StringComparer.Ordinal);
    private readonly HashSet<string> _secrets = [];
    private readonly HashSet<string> _retired = [];

    /// <summary>Sees each read, so that the manual's reference can be generated from the connectors. One setting may be reported several
    /// times, with and without its rule.</summary>
    internal Action<SettingRule>? Observer { get; init; }

    public string? OptionalText(string name)
    {
        Observer?.Invoke(new(name));
        _known.Add(name);
        return given.GetValueOrDefault(name) is { Length: > 0 } text ? Resolve(text) : null;
    }

    /// <param name="meaning">Description for the error if the setting is missing.</param>
    public string Text(string name, string meaning)
    {
        Observer?.Invoke(new(name) { IsRequired = true });
        return OptionalText(name) ?? throw new ConnectorException($"the setting {name} is missing: {meaning}");
    }

    /// <summary>Reads a comma-separated list.</summary>
    /// <param name="meaning">Description for the error if the setting is missing; null makes it optional.</param>
    public IReadOnlyList<string> List(string name, string? meaning = null)
    {
        Observer?.Invoke(new(name) { IsList = true, IsRequired = meaning is not null });
        string[] items =
            [.. (OptionalText(name) ?? "").Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries).Distinct()];
        return items.Length > 0 || meaning is null ? items : throw new ConnectorException($"the setting {name} is missing: {meaning}");
    }

    /// <summary>All settings <c>name.KEY</c>, by key.</summary>
    public IReadOnlyDictionary<string, string> Section(string name)
    {
        Observer?.Invoke(new($"{name}.*"));
        _known.Add($"{name}.*");
        return given.Keys.Where(key => key.StartsWith($"{name}.", StringComparison.Ordinal))
            .ToDictionary(key => key[(name.Length + 1)..], key => Text(key, "it has no value"));
    }

    /// <param name="choices">The allowed values. The first is the default.</param>
    public string Choice(string name, params string[] choices)
    {
        Observer?.Invoke(new(name, choices[0]) { Choices = choices });
        var text = OptionalText(name) ?? choices[0];
        return choices.Contains(text) ? text : throw Wrong(name, $"is none of {string.Join(", ", choices)}");
    }

    public bool Flag(string name, bool byDefault = false)
    {
        Observer?.Invoke(new(name, byDefault) { Choices = ["on", "off"] });
        return OptionalText(name) is null ? byDefault : Choice(name, "on", "off", "true", "false") is "on" or "true";
    }

    public int Count(string name, int byDefault, int min, int max) =>
        Bounded(name, byDefault, min, max, "a number", value => int.Parse(value.GetString(), CultureInfo.InvariantCulture));

    public long Bytes(string name, long byDefault, long min, long max) =>
        Bounded(name, byDefault, min, max, "a size, like 64MiB,", value => value.GetByteSize() ?? -1);

    public TimeSpan Duration(string name, TimeSpan byDefault, TimeSpan min, TimeSpan max) =>
        Bounded(name, byDefault, min, max, "a time, like 30s,", value => value.GetTimeSpan(false));

    /// <summary>Resolves a path, which must be inside <see cref="ConnectOptions.Folders"/> after following links.</summary>
    public string AllowedPath(string path) => ResolveWithin(options.Folders, path, "actorbroker.connect.folders");

    /// <summary>Resolves the path of a certificate or key, which must be inside <see cref="ConnectOptions.SecretsFolder"/>.</summary>
    public string SecretPath(string path) => ResolveWithin([options.SecretsFolder], path, "actorbroker.connect.secrets-folder");

    /// <summary>Reads a setting that is such a path.</summary>
    internal string? OptionalSecretPath(string name) => OptionalText(name) is { } file ? SecretPath(file) : null;

    /// <summary>Redacts a secret from the connector's status and errors.</summary>
    /// <returns>The same text.</returns>
    public string Conceal(string secret) => MarkSecret(secret);

    /// <inheritdoc cref="Conceal"/>
    internal string MarkSecret(string secret)
    {
        if (secret.Length > 0) _secrets.Add(secret);
        return secret;
    }

    /// <summary>Creates the error for an invalid setting. The message includes the raw value, so do not use it for settings that may
    /// contain a password.</summary>
    public ConnectorException Wrong(string name, string what) => new($"the setting {name} = {given.GetValueOrDefault(name)} {what}");

    /// <summary>Returns the raw value of an existing setting, with its secret references unresolved.</summary>
    internal string Unresolved(string name) => given[name];

    internal string Resolve(string text) =>
        SecretName().Replace(text, found => MarkSecret(ReadSecret(found.Groups[1].Value, found.Groups[2].Value)));

    internal string WithoutSecrets(string text) =>
        _secrets.OrderByDescending(secret => secret.Length)
            .Aggregate(text, (rest, secret) => rest.Replace(secret, "***", StringComparison.Ordinal));

    internal IReadOnlySet<string> Retired => _retired;

    /// <summary>Ignores settings that stored connectors have, because what they asked for is now always done.</summary>
    internal void Retire(params string[] names) => _retired.UnionWith(names);

    internal void RefuseUnknown()
    {
        if (given.Keys.Except(_retired).FirstOrDefault(name => !_known.Contains(name)) is { } unknown)
        {
            throw new ConnectorException(UnknownText(unknown, _known));
        }
    }

    internal static string UnknownText(string name, IEnumerable<string> known) => $"the setting {name} is unknown: "
        + (NameSuggestions.Correct(name, known) is { } meant ? $"did you mean {meant}?"
            : $"there are {string.Join(", ", known.Order(StringComparer.Ordinal))}");

    private static string ResolveWithin(IReadOnlyList<string> folders, string path, string setting)
    {
        string[] roots = [.. folders.Select(folder => WithTrailingSeparator(Path.GetFullPath(folder)))];
        var full = roots.Length > 0 ? Path.GetFullPath(path, roots[0]) : path;
        return roots.Any(
            root => WithTrailingSeparator(RealPath(full)).StartsWith(WithTrailingSeparator(RealPath(root)), StringComparison.Ordinal))
            ? full
            : throw new ConnectorException(
                $"{path} is outside of what connectors may use, [{string.Join(", ", roots)}]: see the worker's {setting}");

        static string WithTrailingSeparator(string folder) =>
            Path.EndsInDirectorySeparator(folder) ? folder : folder + Path.DirectorySeparatorChar;
    }

    /// <summary>Resolves symbolic links one component at a time, as the OS does: <c>..</c> after a link is the parent of its
    /// target.</summary>
    private static string RealPath(string path, int links = 0)
    {
        const int LinksMax = 40;
        var real = Path.GetPathRoot(path)!;
        foreach (var part in path[real.Length..].Split(Path.DirectorySeparatorChar, StringSplitOptions.RemoveEmptyEntries))
        {
            var next = new FileInfo(Path.Combine(real, part));
            real = next.LinkTarget is not { } target ? next.FullName
                : links < LinksMax ? RealPath(Path.Combine(real, target), links + 1)
                : throw new ConnectorException($"{path} leads through more than {LinksMax} links");
        }

        return real;
    }

    private string ReadSecret(string provider, string name) => provider switch
    {
        "file" => SecretPath(name) is var file && File.Exists(file)
            ? File.ReadAllText(file).TrimEnd('\r', '\n')
            : throw new ConnectorException($"the worker has no file {file}"),
        _ when !name.StartsWith(VariablePrefix, StringComparison.Ordinal) =>
            throw new ConnectorException($"{{env:{name}}}: connectors get only variables whose names begin with {VariablePrefix}"),
        _ =>
            Environment.GetEnvironmentVariable(name) ?? throw new ConnectorException($"the worker was started without the variable {name}"),
    };

    private T Bounded<T>(string name, T byDefault, T min, T max, string what, Func<HoconValue, T> read)
        where T : IComparable
    {
        Observer?.Invoke(new(name, byDefault) { Range = (min, max) });
        if (OptionalText(name) is not { } text) return byDefault;
        var literal = new HoconValue();
        literal.AppendValue(new HoconLiteral { Value = text });
        try
        {
            if (read(literal) is var value && value.CompareTo(min) >= 0 && value.CompareTo(max) <= 0) return value;
        }
        catch (Exception cause) when (cause is FormatException or OverflowException or ArgumentException)
        {
            // Reported below, like a value that is out of range.
        }

        throw Wrong(name, $"is not {what} from {min} to {max}");
    }

    [GeneratedRegex(@"\{(env|file):([^{}]+)\}")]
    internal static partial Regex SecretName();
}
