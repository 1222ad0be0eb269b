using ActorBroker.Log;
using ActorBroker.Log.Files;

namespace ActorBroker.Partitions.Keys.Index;

/// <summary>Verifies the run files of one replica for the scrubber, on its thread. A complete file never changes, so a finding is
/// certain.</summary>
internal sealed class RunCheck(ILogFiles files, string logFolder)
{
    private readonly string _folder = KeyIndex.FolderOf(logFolder);
    private Queue<string>? _names;
    private long _page;

    public bool IsDone => _names is { Count: 0 };

    /// <returns>The number of bytes checked.</returns>
    /// <exception cref="RunDamagedException">A file is damaged. The next call continues with the next file.</exception>
    public int Advance(int bytesMax)
    {
        _names ??= new(files.ListFiles(_folder).Where(name => name.EndsWith(RunFile.Suffix, StringComparison.Ordinal)));
        var (pages, isFileDone) = (0, true);
        try
        {
            // The file is opened for each step, because a merge may replace it at any time.
            if (_names.TryPeek(out var name) && Path.Combine(_folder, name) is var path && files.FileExists(path))
            {
                using var file = files.OpenExisting(path);
                var left = (RunLayout.Read(file)?.Pages ?? 0) - _page;
                pages = (int)Math.Clamp(left, 0, bytesMax / RunPage.Bytes);
                using var buffer = BatchLease.Rent(pages * RunPage.Bytes);
                RunPage.Read(file, buffer.Bytes.Span, _page);
                isFileDone = pages >= left;
            }
        }
        catch (RunDamagedException)
        {
            _page = 0;
            _names.Dequeue();
            throw;
        }

        _page = isFileDone ? 0 : _page + pages;
        if (isFileDone)
        {
            _names.TryDequeue(out _);
        }

        return pages * RunPage.Bytes;
    }
}
