using ActorBroker.Log.Files;

namespace ActorBroker.Partitions.Keys.Index;

/// <summary>Writes one run from a frozen memtable, or by merging runs, and leaves out the obsolete entries.</summary>
/// <remarks>It runs on an I/O thread, and opens its own handles.</remarks>
/// <param name="state">The state at the run's end. The job owns it.</param>
/// <param name="inputs">The files to merge, oldest first; empty for a memtable.</param>
internal sealed class RunJob(
    ILogFiles files, string path, RunLayout layout, IndexState state, LogBounds bounds, Memtable? table,
    IReadOnlyList<(string Path, RunLayout Layout)> inputs) : IDisposable
{
    private const int StepEntries = 32 * 1024, ChunkPages = 64;

    private readonly List<ILogFile> _opened = [];
    private IEnumerator<KeyEntry>? _source;
    private RunWriter? _writer;
    private KeyEntry? _held;

    public string Path => path;

    public bool IsMerge => table is null;

    /// <returns>False when the file is complete and durable.</returns>
    public bool Advance()
    {
        if (_writer is null)
        {
            List<Cursor> cursors = [.. inputs.Select(input => new Cursor(OpenInput(input.Path), input.Layout))];
            _source = (table?.Sorted() ?? Merge(cursors)).GetEnumerator();
            _opened.Add(files.Open(path));
            _writer = new RunWriter(_opened[^1], layout);
        }

        for (var i = 0; i < StepEntries; i++)
        {
            if (!_source!.MoveNext())
            {
                Complete(_writer);
                return false;
            }

            var entry = _source.Current;
            if (!state.IsAborted(entry))
            {
                if (_held is { } held && !IsObsolete(held, entry))
                {
                    _writer.Add(held);
                }

                _held = entry;
            }
        }

        return true;
    }

    public void Dispose()
    {
        _source?.Dispose();
        _opened.ForEach(file => file.Dispose());
        _opened.Clear();
    }

    /// <summary>The inputs are in offset order, so the first one wins among equal hashes.</summary>
    private static IEnumerable<KeyEntry> Merge(List<Cursor> cursors)
    {
        cursors.RemoveAll(cursor => !cursor.MoveNext());
        while (cursors.Count > 0)
        {
            var least = cursors[0];
            for (var i = 1; i < cursors.Count; i++)
            {
                least = cursors[i].Current.Hash.CompareTo(least.Current.Hash) < 0 ? cursors[i] : least;
            }

            yield return least.Current;
            if (!least.MoveNext())
            {
                cursors.Remove(least);
            }
        }
    }

    /// <summary>A key's last committed entry always stays, because it has the key's version.</summary>
    private bool IsObsolete(in KeyEntry entry, in KeyEntry next) => next.Hash == entry.Hash && !state.IsOpen(next)
        && (entry.Offset < bounds.Start || entry.Is(KeyEntryKind.Carried)
            || (next.Offset < bounds.CleanedTo && !next.Is(KeyEntryKind.Carried)));

    private void Complete(RunWriter writer)
    {
        if (_held is { } last)
        {
            writer.Add(last);
        }

        state.ForgetAborted(layout.From, state.End);
        writer.Complete(state);
        files.FlushFolder(System.IO.Path.GetDirectoryName(path)!);
    }

    private ILogFile OpenInput(string input)
    {
        _opened.Add(files.FileExists(input) ? files.OpenExisting(input) : throw new RunDamagedException(input, "the file is missing"));
        return _opened[^1];
    }

    private sealed class Cursor(ILogFile file, RunLayout layout)
    {
        private readonly byte[] _chunk = new byte[Math.Min(ChunkPages, layout.EntryPages) * RunPage.Bytes];
        private long _position;

        public KeyEntry Current { get; private set; }

        public bool MoveNext()
        {
            if (_position == layout.Entries)
            {
                return false;
            }

            var (page, place) = Math.DivRem(_position++, RunPage.Entries);
            if (place == 0 && page % ChunkPages == 0)
            {
                var pages = (int)Math.Min(ChunkPages, layout.EntryPages - page);
                RunPage.Read(file, _chunk.AsSpan(0, pages * RunPage.Bytes), layout.FirstEntryPage + page);
            }

            Current = RunPage.As<KeyEntry>(_chunk.AsSpan((int)(page % ChunkPages) * RunPage.Bytes))[(int)place];
            return true;
        }
    }
}
