namespace ActorBroker.Log;

/// <summary>Work on the shared log that would hold up its writer. <see cref="SharedLogWriter"/> begins and completes it; any thread may
/// run it.</summary>
/// <param name="tails">The logs whose entries the job gives up.</param>
internal abstract class SharedLogJob(List<SharedTail> tails)
{
    /// <summary>After <see cref="Run"/>, the logs that still need their entries, because their flush has failed.</summary>
    public List<SharedTail> Tails => tails;

    public bool IsDone { get; private set; }

    /// <summary>An error of the shared log's own file.</summary>
    public LogIOException? Failure { get; private set; }

    /// <summary>Blocks.</summary>
    public void Run()
    {
        tails.RemoveAll(static tail => tail.TryRelease());
        try
        {
            IsDone = tails.Count == 0 && TryChangeFile();
        }
        catch (LogIOException failure)
        {
            Failure = failure;
        }
    }

    /// <summary>Called when no log needs the entries any more.</summary>
    protected abstract bool TryChangeFile();

    internal sealed class Creation(SharedLog shared, long bytes) : SharedLogJob([])
    {
        /// <summary>The file must not be what fills the disk.</summary>
        private const int FreeBytesPerByte = 16;

        public SharedLogFile? File { get; private set; }

        protected override bool TryChangeFile()
        {
            if (shared.Files.MeasureDisk(Path.GetDirectoryName(shared.FilePath)!).Usable < FreeBytesPerByte * bytes) return false;
            File = SharedLogFile.Create(shared.Files, shared.FilePath, bytes, shared.Process);
            return true;
        }
    }

    /// <summary>Frees the sectors before <paramref name="end"/> for the next lap.</summary>
    /// <param name="wipeFrom">The first of them that is overwritten now; null if none is.</param>
    /// <param name="wipeMark">The last request for a wipe that is then fulfilled.</param>
    internal sealed class Reclaiming(SharedLogFile file, List<SharedTail> tails, long end, long? wipeFrom, long wipeMark)
        : SharedLogJob(tails)
    {
        public long End => end;

        public long? WipeFrom => wipeFrom;

        public long WipeMark => wipeMark;

        protected override bool TryChangeFile()
        {
            file.WriteHeader(firstNeeded: end);
            file.Wipe(wipeFrom ?? end, end);
            file.WritableEnd = end + file.Sectors;
            return true;
        }
    }

    /// <param name="file">Null if it is that of an earlier process.</param>
    /// <param name="wipeMark">The last request for a wipe that is then fulfilled.</param>
    /// <param name="isLast">All logs are closed, so the next start need not look for enrolled ones.</param>
    internal sealed class Retirement(SharedLog shared, SharedLogFile? file, List<SharedTail> tails, long wipeMark, bool isLast)
        : SharedLogJob(tails)
    {
        public long WipeMark => wipeMark;

        protected override bool TryChangeFile()
        {
            file?.Dispose();
            SharedLogFile.Empty(shared.Files, shared.FilePath, isLast ? 0 : shared.Process);
            return true;
        }
    }
}
