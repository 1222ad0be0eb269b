using ActorBroker.Clients.Acceptance.Programs;

namespace ActorBroker.Node.Tests;

/// <summary>A preloaded library that makes real system calls of a child process fail, for files whose path matches a pattern.</summary>
internal sealed class FailingSystemCalls : IDisposable
{
    private const string Source = """
        #define _GNU_SOURCE
        #include <errno.h>
        #include <fnmatch.h>
        #include <stdio.h>
        #include <sys/syscall.h>
        #include <unistd.h>

        static int fails(char kind, int file) {
            char rule[512] = {0}, link[64], path[4096] = {0};
            int before = errno;
            snprintf(link, sizeof link, "/proc/self/fd/%d", file);
            int result = readlink(RULE, rule, sizeof rule - 1) > 0 && rule[0] == kind
                && readlink(link, path, sizeof path - 1) > 0 && fnmatch(rule + 1, path, 0) == 0;
            errno = before;
            return result;
        }

        static int flush(long call, int file) {
            static __thread int calls;
            if (fails('F', file)) { errno = EIO; return -1; }
            if (fails('I', file) && ++calls % 3) { errno = EINTR; return -1; }
            return syscall(call, file);
        }

        int fsync(int file) { return flush(SYS_fsync, file); }

        int fdatasync(int file) { return flush(SYS_fdatasync, file); }

        int close(int file) {
            int failing = fails('C', file), result = syscall(SYS_close, file);
            if (failing) { errno = EIO; return -1; }
            return result;
        }
        """;

    private readonly TemporaryFolder _folder = new();

    public string Library => Path.Combine(_folder.Path, "failing.so");

    /// <summary>A symbolic link whose target encodes which call fails and for which paths. The library can read a link without opening or
    /// closing a file.</summary>
    private string Rule => Path.Combine(_folder.Path, "rule");

    public static async Task<FailingSystemCalls> BuildAsync()
    {
        var isRequired = Environment.GetEnvironmentVariable("ACTORBROKER_REQUIRE_CLIENTS") == "1";
        Skip.IfNot(isRequired || (OperatingSystem.IsLinux() && File.Exists("/usr/bin/gcc")), "needs Linux and gcc: run .ci/install");
        var calls = new FailingSystemCalls();
        var source = Path.ChangeExtension(calls.Library, "c");
        await File.WriteAllTextAsync(source, Source);
        var (exitCode, output) = await ChildProcess.RunAsync(
            "gcc", ["-shared", "-fPIC", $"-DRULE=\"{calls.Rule}\"", source, "-o", calls.Library], TimeSpan.FromMinutes(1));
        Assert.True(exitCode == 0, output);
        return calls;
    }

    public void FailFsync(string pattern) => Set($"F{pattern}");

    /// <summary>Two of three calls end with EINTR.</summary>
    public void InterruptFsync(string pattern) => Set($"I{pattern}");

    public void FailClose(string pattern) => Set($"C{pattern}");

    public void Repair() => File.Delete(Rule);

    public void Dispose() => _folder.Dispose();

    private void Set(string rule)
    {
        Repair();
        File.CreateSymbolicLink(Rule, rule);
    }
}
