using System.IO.Compression;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;

namespace ActorBroker.MultiNode.Releases;

/// <summary>The archives in <c>Data</c>, which hold what each release has written.</summary>
internal static class Fixtures
{
    public static bool IsRegenerating => Environment.GetEnvironmentVariable("ACTORBROKER_REGENERATE") == "1";

    /// <summary>The version that is being developed.</summary>
    public static string Version =>
        typeof(BrokerNode).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()!.InformationalVersion.Split('+')[0];

    public static IEnumerable<string> Named(string prefix) =>
        typeof(Fixtures).Assembly.GetManifestResourceNames().Where(name => name.StartsWith(prefix, StringComparison.Ordinal));

    public static void Unpack(string name, string folder) =>
        ZipFile.ExtractToDirectory(typeof(Fixtures).Assembly.GetManifestResourceStream(name)!, folder);

    public static void Store(string folder, string name)
    {
        // The reserves only occupy space, with megabytes of random bytes that no archive can shrink.
        foreach (var reserve in new DirectoryInfo(folder).GetFiles("*.reserve", SearchOption.AllDirectories))
        {
            File.WriteAllBytes(reserve.FullName, new byte[reserve.Length]);
        }

        var zip = Path.Combine(Path.GetDirectoryName(ThisFile())!, "..", "Data", name);
        File.Delete(zip);
        ZipFile.CreateFromDirectory(folder, zip, CompressionLevel.SmallestSize, includeBaseDirectory: false);
    }

    public static Dictionary<string, string> HashesOf(string folder) => Directory.GetFiles(folder, "*", SearchOption.AllDirectories)
        .ToDictionary(file => file, file => Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(file))));

    private static string ThisFile([CallerFilePath] string path = "") => path;
}
