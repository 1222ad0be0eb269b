using System.Text.RegularExpressions;

namespace ActorBroker.Client.Connectors;

/// <summary>Recognizes a connector setting that has a secret itself, instead of a reference to one.</summary>
/// <remarks>Only a worker knows a connector's settings, and topics are the only channel to the workers. So the client must tell by the
/// names, before it stores anything.</remarks>
internal static partial class LiteralSecrets
{
    /// <summary>Also misspelled: a driver refuses such a keyword only after the setting is stored.</summary>
    private const string Password = "pass?w[or]{0,2}d|pass[or]{2}d|passphrase|pwd|psw";

    private const string Words = $"{Password}|secret|(secret|api|account|private|subscription)[-_. ]?key";

    /// <summary>Not a token for paging.</summary>
    private const string Token = @"((?<![\w-])|(access|api|auth|bearer|private|refresh|security|session)[-_. ]?)token";

    /// <param name="stored">A secret that it has already does not count, so that such a connector can still be operated.</param>
    /// <returns>Null if the connector may be stored. The text quotes no value.</returns>
    public static string? ProblemWith(ConnectorDescription connector, ConnectorDescription? stored) =>
        connector.Settings.Where(each => IsIn(each) && stored?.Settings.Contains(each) != true).Select(each => each.Key).ToList()
            is [_, ..] names
            ? $"the setting {string.Join(", ", names)} of connector {connector.Name} has a secret, which would be stored in a topic and "
                + "in backups: write {env:CONNECT_NAME} in its place and give the workers that variable, or {file:NAME} for a file in "
                + "their secrets directory"
            : null;

    public static bool IsIn(KeyValuePair<string, string> setting)
    {
        var (name, value) = setting;
        if (string.IsNullOrEmpty(value) || AboutData().IsMatch(name)) return false;
        return (SecretName().IsMatch(name) && value.Split(name == "secret" ? ',' : '\0').Any(item => !Reference().IsMatch(item)))
            || SecretPart().IsMatch(value) || InUrl().IsMatch(Reference().Replace(value, ""));
    }

    /// <summary>The settings whose names or values have the names of tables and columns, such as <c>rename.password</c>.</summary>
    [GeneratedRegex(@"^(filter|(cursor|key|query|range-column|renames?|routes|snapshot-request|table)\..+)$")]
    private static partial Regex AboutData();

    [GeneratedRegex($@"({Words}|{Token})$|^headers\.(.*(authorization|cookie|token|-key)|(x-)?auth)$(?<!idempotency-key)",
        RegexOptions.IgnoreCase)]
    private static partial Regex SecretName();

    /// <summary>A keyword of a connection string, or a parameter of a URL, with a value that is no reference.</summary>
    [GeneratedRegex($$"""({{Words}}|{{Token}}|sharedaccess(key|signature)|[?&]sig)\s*=(?!\s*(;|&|$)|[^;&]*\{(env|file):)""",
        RegexOptions.IgnoreCase)]
    private static partial Regex SecretPart();

    /// <summary><c>USER:PASSWORD@</c> after a scheme or without one, also in a malformed URL. Redis takes a password alone.</summary>
    [GeneratedRegex(@":/+[^\s:/@]*:(?!\d+/)[^@]+@|^(?!sqlite:)[\w.-]*:[^@=;/]+@|^rediss?://[^:@]+@", RegexOptions.IgnoreCase)]
    private static partial Regex InUrl();

    [GeneratedRegex(@"\{(env|file):[^{}]+\}")]
    private static partial Regex Reference();
}
