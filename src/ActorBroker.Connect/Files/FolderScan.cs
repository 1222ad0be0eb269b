namespace ActorBroker.Connect.Files;

/// <summary>One scan of the folder: matches the checkpoints to the current files, and finds new files.</summary>
internal sealed class FolderScan
{
    public FolderScan(FileSelection selection, IReadOnlyDictionary<string, FileCheckpoint> before)
    {
        Files = selection.List();
        foreach (var listed in Files.Where(listed => listed.Length > 0))
        {
            if (!before.TryGetValue(listed.Path, out var mark)) continue;
            if (mark.IsDoneWith(listed) || Fits(mark, listed.Path)) Marks[listed.Path] = mark;
        }

        var wanted = Files.Where(listed => listed.IsSelected && listed.Length > 0).Select(listed => listed.Path).ToHashSet();
        var unmatched = before.Where(each => !Marks.ContainsKey(each.Key)).OrderByDescending(each => each.Value.Offset).ToList();
        foreach (var listed in Files.Where(listed => listed.Length > 0 && !Marks.ContainsKey(listed.Path))
            .OrderByDescending(listed => listed.IsSelected))
        {
            using var file = listed.IsSelected ? OpenFile.At(listed.Path) : unmatched.Count > 0 ? OpenUnselected(listed.Path) : null;
            if (file is not { Length: > 0 }) continue;
            var mayBeCopy = FileSelection.OriginalOf(listed.Path) is var original && original != listed.Path && wanted.Contains(original);
            var mark = Claim(unmatched, listed.Path, file);
            if (mark is null && listed.IsSelected) mark = Begin(selection, listed.Path, file, mayBeCopy);
            if (mark is not null) Marks[listed.Path] = mark;
        }
    }

    public List<ListedFile> Files { get; }

    /// <summary>The checkpoints of all files to read, by path.</summary>
    public Dictionary<string, FileCheckpoint> Marks { get; } = [];

    public bool Agrees(IReadOnlyDictionary<string, FileCheckpoint> other) =>
        Marks.Count == other.Count && Marks.All(each => other.GetValueOrDefault(each.Key)?.Tail == each.Value.Tail);

    private static bool Fits(FileCheckpoint mark, string path)
    {
        using var file = OpenFile.At(path);
        return file is not null && mark.Fits(file);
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

    private static FileCheckpoint? Claim(List<KeyValuePair<string, FileCheckpoint>> unmatched, string path, OpenFile file)
    {
        var index = unmatched.FindIndex(each => each.Value.Fits(file));

        // With copytruncate, lines written between the copy and the truncation were read but are missing from the copy.
        if (index < 0)
        {
            index = unmatched.FindIndex(
                each => each.Key != path && each.Key == FileSelection.OriginalOf(path) && file.Length < each.Value.Offset
                    && each.Value.MatchesHead(file));
        }

        if (index < 0) return null;
        var mark = unmatched[index].Value;
        unmatched.RemoveAt(index);
        return file.Length < mark.Offset ? mark.At(file, file.Length) : mark;
    }

    /// <returns>Null if the file is a copy whose original is not truncated yet.</returns>
    private static FileCheckpoint? Begin(FileSelection selection, string path, OpenFile file, bool mayBeCopy)
    {
        var mark = new FileCheckpoint(selection.FormatOf(path));
        return mayBeCopy && Fits(mark.At(file, file.Length), FileSelection.OriginalOf(path)) ? null : mark.At(file, 0);
    }
}
