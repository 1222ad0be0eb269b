using ActorBroker.Log.Files;

namespace ActorBroker.Log;

/// <summary>The fsyncs that creating or reopening a log has put off, so that its first records need not wait for them.</summary>
/// <remarks>The log runs them with its first flush, and before any change other than an append. Until <see cref="IsDone"/>, a power failure
/// can remove the log's folder or bring back its clean-close marker. The owner must have stored that fact elsewhere before the first
/// append, and then recover with <see cref="RecoveryOptions.DistrustsCleanClose"/>. Only the owner adds and seals; any thread may run a
/// sealed instance.</remarks>
internal sealed class DeferredFlush(ILogFiles files)
{
    private readonly List<(string Path, bool IsFolder)> _pending = [];
    private volatile LogIOException? _failure;
    private volatile bool _isDone;
    private bool _isSealed;

    /// <summary>Everything that was put off is durable.</summary>
    public bool IsDone => _isDone;

    /// <returns>False if this instance is sealed, so that the caller has to flush by itself.</returns>
    public bool TryAdd(string path, bool isFolder)
    {
        if (!_isSealed && !_pending.Contains((path, isFolder))) _pending.Add((path, isFolder));
        return !_isSealed;
    }

    /// <summary>Ends the additions. Call it before another thread runs this instance.</summary>
    public void Seal() => _isSealed = true;

    /// <summary>Seals this instance and blocks until it is done.</summary>
    /// <exception cref="LogIOException">An fsync has failed, now or in an earlier call.</exception>
    public void Run()
    {
        Seal();
        if (_isDone) return;
        if (_failure is { } earlier) throw new LogIOException(earlier.Message, earlier.Path, earlier);
        try
        {
            foreach (var (path, _) in _pending.Where(each => !each.IsFolder))
            {
                using var file = files.OpenExisting(path);
                FailedFlush.FlushOrMark(files, file);
            }

            foreach (var (path, _) in _pending.Where(each => each.IsFolder)) files.FlushFolder(path);
            _isDone = true;
        }
        catch (LogIOException failure)
        {
            _failure = failure;    // the kernel reports a lost write only once, so a second attempt would succeed
            throw;
        }
    }
}
