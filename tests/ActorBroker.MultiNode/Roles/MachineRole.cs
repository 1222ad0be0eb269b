extern alias Node;

using ActorBroker.Log.Files;
using Node::ActorBroker.Node;

namespace ActorBroker.MultiNode.Roles;

/// <summary>What a node sees of its machine.</summary>
/// <param name="Boot">The boot ID, which a reboot changes.</param>
/// <param name="ClockStep">How far the time of day is ahead of the real one.</param>
internal sealed record Machine(string Boot, TimeSpan ClockStep);

/// <summary>Runs the node program, with its HTTP port and its connectors, on a <see cref="Machine"/>.</summary>
internal static class MachineRole
{
    public static async Task<int> RunAsync(string configFile, Machine machine)
    {
        var options = new BrokerNodeOptions
        {
            IsEmbedded = false,
            ConfigFile = configFile,
            Files = new BootedDisk(machine.Boot),
            Clock = new SteppedClock { Step = machine.ClockStep },
            ChecksClock = true,
        };
        try
        {
            await NodeHost.RunAsync(options, Console.Out);
            return 0;
        }
        catch (NodeStartException failed)
        {
            await Console.Error.WriteLineAsync($"the node did not start: {failed.Message}");
            return 1;
        }
    }

    /// <summary>The real disk with another boot ID.</summary>
    private sealed class BootedDisk(string boot) : ILogFiles
    {
        private readonly DiskFiles _disk = new();

        public string? Boot => boot;

        public ILogFile Open(string path) => _disk.Open(path);

        public ILogFile OpenExisting(string path) => _disk.OpenExisting(path);

        public bool FileExists(string path) => _disk.FileExists(path);

        public bool FolderExists(string path) => _disk.FolderExists(path);

        public void CreateFolder(string path) => _disk.CreateFolder(path);

        public IReadOnlyList<string> ListFiles(string folder) => _disk.ListFiles(folder);

        public IReadOnlyList<string> ListFolders(string folder) => _disk.ListFolders(folder);

        public void DeleteFile(string path) => _disk.DeleteFile(path);

        public void DeleteFolder(string path) => _disk.DeleteFolder(path);

        public void Rename(string from, string to) => _disk.Rename(from, to);

        public void FlushFolder(string folder) => _disk.FlushFolder(folder);

        public (long Total, long Usable) MeasureDisk(string folder) => _disk.MeasureDisk(folder);

        public byte[]? ReadAll(string path) => _disk.ReadAll(path);

        public void Replace(string path, ReadOnlySpan<byte> bytes) => _disk.Replace(path, bytes);
    }
}
