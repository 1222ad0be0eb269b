namespace ActorBroker.MultiNode.Support;

/// <summary>A library to preload into node processes, which delays their writes to segment files. Needs Linux and gcc.</summary>
internal sealed class SlowWrites : IDisposable
{
    public const int DelayMs = 400;

    private const string Source = """
        #define _GNU_SOURCE
        #include <errno.h>
        #include <fnmatch.h>
        #include <stdio.h>
        #include <sys/syscall.h>
        #include <unistd.h>

        static void delay(int file) {
            char rule[4096], link[64], path[4096];
            int before = errno;
            ssize_t ruleLength = readlink(RULE, rule, sizeof rule - 1), pathLength;
            snprintf(link, sizeof link, "/proc/self/fd/%d", file);
            if (ruleLength > 0 && (pathLength = readlink(link, path, sizeof path - 1)) > 0) {
                rule[ruleLength] = path[pathLength] = 0;
                if (fnmatch(rule, path, 0) == 0) usleep(DELAY_MS * 1000);
            }
            errno = before;
        }

        ssize_t pwrite(int file, const void *bytes, size_t count, off_t at) {
            delay(file);
            return syscall(SYS_pwrite64, file, bytes, count, at);
        }

        ssize_t pwrite64(int file, const void *bytes, size_t count, off64_t at) { return pwrite(file, bytes, count, at); }

        ssize_t pwritev(int file, const void *vectors, int count, off_t at) {
            delay(file);
            return syscall(SYS_pwritev, file, vectors, count, at, 0);
        }
        """;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actorbroker-slow-");

    /// <summary>The value for LD_PRELOAD.</summary>
    public string Library => Path.Combine(_folder.FullName, "slow.so");

    /// <summary>A symbolic link whose target is the path pattern of the slow files. The library can read a link without opening a
    /// file.</summary>
    private string Rule => Path.Combine(_folder.FullName, "rule");

    public static async Task<SlowWrites> BuildAsync()
    {
        var writes = new SlowWrites();
        var source = Path.ChangeExtension(writes.Library, "c");
        await File.WriteAllTextAsync(source, Source);
        await TestProcess.OutputOfAsync(
            "gcc", ["-shared", "-fPIC", $"-DRULE=\"{writes.Rule}\"", $"-DDELAY_MS={DelayMs}", source, "-o", writes.Library]);
        return writes;
    }

    /// <param name="folder">The segments below it become slow, and all others fast.</param>
    public void Begin(string folder)
    {
        End();
        File.CreateSymbolicLink(Rule, Path.Combine(folder, "*.log"));
    }

    public void End() => File.Delete(Rule);

    public void Dispose() => _folder.Delete(recursive: true);
}
