using System.Runtime.CompilerServices;
using System.Text;
using System.Text.RegularExpressions;

namespace ActorBroker.Connect.Tests.Support;

/// <summary>Hands secrets to the workers through the environment, because no connector is stored with a literal one.</summary>
internal static partial class TestSecrets
{
    /// <summary>A worker in another process gets the secret only if it starts later.</summary>
    public static string ReferenceTo(string secret)
    {
        var variable = $"CONNECT_TEST_{Convert.ToHexString(Encoding.UTF8.GetBytes(secret))}";
        Environment.SetEnvironmentVariable(variable, secret);
        return $"{{env:{variable}}}";
    }

    /// <summary>Replaces the password of a connection string with a reference.</summary>
    public static string Referenced(string address) => Password().Replace(address, found => ReferenceTo(found.Value));

    /// <summary>The passwords of the databases that a worker from the template scans.</summary>
    [ModuleInitializer]
    internal static void ExportForTemplateWorkers() =>
        Referenced($"Password=secret;{Environment.GetEnvironmentVariable(Scan.ScanDatabase.OwnVariable)}");

    [GeneratedRegex("(?<=(password|pwd)=)[^;{][^;]*", RegexOptions.IgnoreCase)]
    private static partial Regex Password();
}
