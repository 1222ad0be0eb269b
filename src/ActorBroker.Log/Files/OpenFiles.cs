namespace ActorBroker.Log.Files;

/// <summary>Keeps the files that a process has open at a time below a limit: the one that was not used for longest is closed, and opened again when it is needed.</summary>
/// <remarks>Safe from any thread. It costs nothing to use a file that is open.</remarks>
/// <param name="max">Files; one more for each thread that is just opening one.</param>
internal sealed class OpenFiles(int max)
{
    private readonly Lock _gate = new();

    /// <summary>Those that were looked at last are the last ones.</summary>
    private readonly LinkedList<DiskFile> _files = [];

    public int Count => _files.Count;

    public void Add(DiskFile file)
    {
        lock (_gate)
        {
            _files.AddLast(file.Place);
            if (_files.Count > max) CloseOne();
        }
    }

    public void Remove(DiskFile file)
    {
        lock (_gate)
        {
            if (file.Place.List is not null) _files.Remove(file.Place);
        }
    }

    /// <summary>Gives each file that was used since the last look another round.</summary>
    private void CloseOne()
    {
        for (var left = _files.Count; left > 0; left--)
        {
            var place = _files.First!;
            _files.RemoveFirst();
            if (!place.Value.TryRest()) _files.AddLast(place);
            else return;
        }

        var oldest = _files.First!;
        _files.RemoveFirst();
        oldest.Value.Rest();
    }
}
