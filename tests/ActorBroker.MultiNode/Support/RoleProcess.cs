using System.Globalization;
using ActorBroker.MultiNode.Conducting;

namespace ActorBroker.MultiNode.Support;

/// <summary>Creates child processes that run this assembly as a broker node or as an echo actor system.</summary>
internal static class RoleProcess
{
    public static string Program => typeof(RoleProcess).Assembly.Location;

    /// <param name="play">What the process runs: <c>broker</c> or <c>echo</c>. See <see cref="Program"/>.</param>
    /// <param name="folder">The folder for the process's log file.</param>
    public static MultiNodeProcess Create(string role, string play, Conductor conductor, string folder, params string[] extraArguments) =>
        new(role, Program, [.. Arguments(role, play, conductor), .. extraArguments], Path.Combine(folder, $"{role}.log"));

    public static string[] Arguments(string role, string play, Conductor conductor) =>
        ["--role", role, "--conductor", conductor.Port.ToString(CultureInfo.InvariantCulture), "--play", play];
}
