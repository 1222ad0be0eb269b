namespace ActorBroker.Connect.Files;

/// <summary>One scan of the folder: matches the checkpoints to the current files, and finds new files.</summary>
internal sealed class FolderScan
{
    private readonly DateTime? _now;

    /// <param name="now">Null if the scan only measures the lag. It then compares samples, and never reads a whole file.</param>
    public FolderScan(FileSelection selection, IReadOnlyDictionary<string, FileCheckpoint> before, DateTime? now)
    {
        (_now, Files) = (now, selection.List());
        foreach (var listed in Files.Where(listed => listed.Length > 0))
        {
            if (before.GetValueOrDefault(listed.Path) is { } stored && Continue(stored, listed) is { } checkpoint)
            {
                Checkpoints[listed.Path] = checkpoint;
            }
        }

        var wanted = Files.Where(listed => listed.IsSelected && listed.Length > 0).Select(listed => listed.Path).ToHashSet();
        var unmatched = before.Where(each => !Checkpoints.ContainsKey(each.Key)).OrderByDescending(each => each.Value.Offset).ToList();
        foreach (var listed in Files.Where(listed => listed.Length > 0 && !Checkpoints.ContainsKey(listed.Path))
            .OrderByDescending(listed => listed.IsSelected))
        {
            using var file = listed.IsSelected ? OpenFile.At(listed.Path) : unmatched.Count > 0 ? OpenUnselected(listed.Path) : null;
            if (file is not { Length: > 0 }) continue;
            var mayBeCopy = FileSelection.OriginalOf(listed.Path) is var original && original != listed.Path && wanted.Contains(original);
            var checkpoint = ClaimMoved(unmatched, listed, file) ?? ClaimShorterCopy(unmatched, listed.Path, file);
            if (checkpoint is null && listed.IsSelected) checkpoint = Begin(selection, listed.Path, file, mayBeCopy);
            if (checkpoint is not null) Checkpoints[listed.Path] = checkpoint;
        }
    }

    public List<ListedFile> Files { get; }

    /// <summary>The checkpoints of all files to read, by path.</summary>
    public Dictionary<string, FileCheckpoint> Checkpoints { get; } = [];

    public bool HasSameCheckpoints(IReadOnlyDictionary<string, FileCheckpoint> other) =>
        Checkpoints.Count == other.Count && Checkpoints.All(each => other.GetValueOrDefault(each.Key)?.Tail == each.Value.Tail);

    private static bool Matches(FileCheckpoint checkpoint, string path)
    {
        using var file = OpenFile.At(path);
        return file is not null && checkpoint.Matches(file);
    }

    private static OpenFile? OpenUnselected(string path)
    {
        try
        {
            return OpenFile.At(path);
        }
        catch (Exception cause) when (cause is UnauthorizedAccessException or IOException)
        {
            return null;    // an unrelated, unreadable file in the same folder
        }
    }

    /// <returns>Null if the path no longer has what was read from it.</returns>
    private FileCheckpoint? Continue(FileCheckpoint checkpoint, ListedFile listed)
    {
        var isCurrent = _now is not { } now || checkpoint.Content?.IsCurrent(listed.Version, checkpoint.Offset, now) == true;
        if (isCurrent && checkpoint.IsFullyRead(listed)) return checkpoint;
        using var file = OpenFile.At(listed.Path);
        return file is null ? null : Confirm(checkpoint, file);
    }

    private FileCheckpoint? Confirm(FileCheckpoint checkpoint, OpenFile file)
    {
        if (!checkpoint.Matches(file)) return null;
        if (_now is not { } now) return checkpoint;

        // An earlier release has stored only the samples.
        if (checkpoint.Content is not { } read) return WithContent(checkpoint, file);
        return read.Confirm(file, checkpoint.Offset, now) is { } confirmed ? checkpoint with { Content = confirmed } : null;
    }

    private FileCheckpoint WithContent(FileCheckpoint checkpoint, OpenFile file) =>
        _now is { } now ? checkpoint with { Content = ReadContent.Of(file, checkpoint.Offset, now) } : checkpoint;

    /// <summary>Finds the checkpoint of a file that was renamed, or copied by a rotation. Any other selected file is a new one, even if
    /// it begins with the same rows.</summary>
    private FileCheckpoint? ClaimMoved(List<KeyValuePair<string, FileCheckpoint>> unmatched, ListedFile listed, OpenFile file)
    {
        var (id, original) = (file.Version.Id, FileSelection.OriginalOf(listed.Path));
        foreach (var (index, (path, stored)) in unmatched.Index())
        {
            var canBeMoved = path != listed.Path && (!listed.IsSelected || stored.CanBeOf(id) || path == original);
            if (!canBeMoved || Confirm(stored, file) is not { } checkpoint) continue;
            unmatched.RemoveAt(index);
            return checkpoint;
        }

        return null;
    }

    /// <summary>With copytruncate, lines written between the copy and the truncation were read but are missing from the copy. The
    /// original is still there.</summary>
    private FileCheckpoint? ClaimShorterCopy(List<KeyValuePair<string, FileCheckpoint>> unmatched, string path, OpenFile file)
    {
        var (length, original) = (file.Length, FileSelection.OriginalOf(path));
        var index = unmatched.FindIndex(each => each.Key != path && each.Key == original && length < each.Value.Offset
            && each.Value.MatchesHead(file) && Files.Exists(listed => each.Value.CanBeOf(listed.Version.Id)));
        if (index < 0) return null;
        var checkpoint = unmatched[index].Value;
        unmatched.RemoveAt(index);
        return WithContent(checkpoint.At(file, length), file);
    }

    /// <returns>Null if the file is a copy whose original is not truncated yet.</returns>
    private FileCheckpoint? Begin(FileSelection selection, string path, OpenFile file, bool mayBeCopy)
    {
        var checkpoint = new FileCheckpoint(selection.FormatOf(path));
        return mayBeCopy && Matches(checkpoint.At(file, file.Length), FileSelection.OriginalOf(path)) ? null
            : WithContent(checkpoint.At(file, 0), file);
    }
}
