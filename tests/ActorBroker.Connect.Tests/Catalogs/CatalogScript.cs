using System.Runtime.CompilerServices;
using ActorBroker.Clients.Acceptance.Programs;

namespace ActorBroker.Connect.Tests.Catalogs;

/// <summary>Runs catalog.py, which uses PyIceberg.</summary>
internal static class CatalogScript
{
    public static Task RequireAsync() => ClientPrograms.PyIceberg.RequireAsync();

    public static ChildProcess Start(Action<string>? onLine, params string[] arguments) =>
        ChildProcess.Start(ClientPrograms.IcebergPython, [PathOfScript(), .. arguments], onLine);

    public static async Task<string> RunAsync(params string[] arguments)
    {
        await using var script = Start(null, arguments);
        Assert.True(await script.ExitAsync(TimeSpan.FromMinutes(3)) == 0, script.Output);
        return script.Output;
    }

    private static string PathOfScript([CallerFilePath] string thisFile = "") =>
        Path.Combine(Path.GetDirectoryName(thisFile)!, "catalog.py");
}
