namespace ActorBroker.Benchmarks.Cluster;

/// <summary>Delays each fsync and fdatasync of the processes that start while it exists. Needs Linux and gcc.</summary>
internal sealed class SlowFlushes : IDisposable
{
    private const string Source = """
        #include <sys/syscall.h>
        #include <unistd.h>
        static int delayed(long call, int file) { if (access(SWITCH, F_OK) == 0) usleep(DELAY); return syscall(call, file); }
        int fsync(int file) { return delayed(SYS_fsync, file); }
        int fdatasync(int file) { return delayed(SYS_fdatasync, file); }
        """;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actorbroker-bench-");

    private string Switch => Path.Combine(_folder.FullName, "slow");

    /// <summary>The delay applies from <see cref="Begin"/> on.</summary>
    public static async Task<SlowFlushes> PreloadAsync(int delayMs)
    {
        var flushes = new SlowFlushes();
        var path = flushes.Switch;
        await File.WriteAllTextAsync($"{path}.c", Source);
        await Peer.RunAsync("gcc", "-shared", "-fPIC", $"-DSWITCH=\"{path}\"", $"-DDELAY={delayMs}000", $"{path}.c", "-o", $"{path}.so");
        Environment.SetEnvironmentVariable("LD_PRELOAD", $"{path}.so");
        return flushes;
    }

    public void Begin() => File.WriteAllText(Switch, "");

    public void End() => File.Delete(Switch);

    public void Dispose()
    {
        Environment.SetEnvironmentVariable("LD_PRELOAD", null);
        _folder.Delete(recursive: true);
    }
}
