using System.IO.Enumeration;
using System.Text.RegularExpressions;

namespace ActorBroker.Connect.Files;

/// <param name="IsSelected">Whether the settings select the name. Other files are read only if a selected file was renamed to them.</param>
/// <param name="IsRotated">Whether the writer has moved on to a newer file.</param>
internal sealed record ListedFile(string Path, FileVersion Version, bool IsSelected, bool IsRotated)
{
    public long Length => Version.Length;

    public DateTime Written => Version.Written;
}

/// <summary>Lists the files that the settings select.</summary>
internal sealed partial class FileSelection(ConnectorSettings settings)
{
    private static readonly string[] IgnoredExtensions = [".gz", ".bz2", ".xz", ".zst", ".zip", ".tmp", ".part", ".xlsx", ".xls", ".ods"];
    private readonly string _from = settings.AllowedPath(settings.Text("from", "a file, a folder, or a pattern like logs/*.log"));
    private readonly string _format = settings.Choice("format", "auto", "csv", "jsonl", "lines");

    public string From => _from;

    /// <summary><c>app.log</c> for <c>app.log.1</c>, <c>app.log-20260101</c> and <c>app.1.log</c>.</summary>
    public static string OriginalOf(string path) => Rotation().Replace(path, "${ending}");

    public string FormatOf(string path) => _format != "auto" ? _format : Path.GetExtension(OriginalOf(path)).ToLowerInvariant() switch
    {
        ".csv" or ".tsv" => "csv",
        ".jsonl" or ".ndjson" or ".json" => "jsonl",
        _ => "lines",
    };

    /// <summary>The files of the folder, in the order in which they are read.</summary>
    public List<ListedFile> List()
    {
        var (folder, pattern) = Directory.Exists(_from) ? (_from, "*") : (Path.GetDirectoryName(_from)!, Path.GetFileName(_from));
        if (!Directory.Exists(folder))
        {
            throw new ConnectorException(
                $"the worker has no folder {folder}: create it, or change the setting from, in which only the file name may have * and ?");
        }

        List<ListedFile> files = [];
        foreach (var entry in new DirectoryInfo(folder).EnumerateFiles())
        {
            if (entry.Name.StartsWith('.') || IgnoredExtensions.Contains(entry.Extension.ToLowerInvariant())) continue;
            if ((entry.LinkTarget is null ? entry : entry.ResolveLinkTarget(returnFinalTarget: true)) is not FileInfo { Exists: true } file)
            {
                continue;
            }

            var isNumbered = Rotation().Match(entry.Name) is { Success: true } number && !number.Groups["ending"].Success;
            var isSelected = Matches(entry.Name) || (isNumbered && Matches(OriginalOf(entry.Name)));
            var version = new FileVersion(FileIds.Of(file), file.Length, file.LastWriteTimeUtc);
            files.Add(new(settings.AllowedPath(entry.FullName), version, isSelected, isNumbered || !isSelected));
        }

        return [.. files.OrderByDescending(file => file.IsRotated).ThenBy(file => file.Written)
            .ThenBy(file => file.Path, StringComparer.Ordinal)];

        bool Matches(string name) => FileSystemName.MatchesSimpleExpression(pattern, name, ignoreCase: false);
    }

    [GeneratedRegex(@"([._-][0-9]+)+(?<ending>\.[A-Za-z]+)?$")]
    private static partial Regex Rotation();
}
