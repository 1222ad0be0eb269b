namespace ActorBroker.Log.Files;

/// <summary>Limits the number of open files by closing one that was not used recently. It is reopened on demand.</summary>
/// <remarks>Thread-safe. Using an open file takes no lock.</remarks>
/// <param name="max">The limit, which each thread that is opening a file may exceed by one.</param>
internal sealed class OpenFiles(int max)
{
    private readonly Lock _gate = new();

    /// <summary>In eviction order.</summary>
    private readonly LinkedList<DiskFile> _files = [];

    public int Count => _files.Count;

    public void Add(DiskFile file)
    {
        lock (_gate)
        {
            _files.AddLast(file.ListNode);
            if (_files.Count > max) CloseOne();
        }
    }

    public void Remove(DiskFile file)
    {
        lock (_gate)
        {
            if (file.ListNode.List is not null) _files.Remove(file.ListNode);
        }
    }

    /// <summary>Second-chance eviction: a file that was used since the last pass moves to the end of the list.</summary>
    private void CloseOne()
    {
        for (var left = _files.Count; left > 0; left--)
        {
            var place = _files.First!;
            _files.RemoveFirst();
            if (!place.Value.TryEvict()) _files.AddLast(place);
            else return;
        }

        var oldest = _files.First!;
        _files.RemoveFirst();
        oldest.Value.Evict();
    }
}
