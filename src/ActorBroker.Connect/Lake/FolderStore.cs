using ActorBroker.Log.Files;

namespace ActorBroker.Connect.Lake;

/// <summary>A file is written under a name that readers of lakes pass over, and then renamed.</summary>
internal sealed class FolderStore(string to, ConnectorSettings settings) : ILakeStore
{
    private readonly string _root = Path.TrimEndingDirectorySeparator(settings.AllowedPath(to));
    private readonly DiskFiles _disk = new();

    public Task OpenAsync(CancellationToken ct) => Task.FromResult(Directory.CreateDirectory(_root));

    public async Task PutAsync(string name, Stream content, CancellationToken ct)
    {
        var path = settings.AllowedPath(Path.Combine(_root, name));
        var folder = Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        var unfinished = Path.Combine(folder.FullName, $".{Path.GetFileName(path)}.part");
        await using (var file = new FileStream(unfinished, FileMode.Create, FileAccess.Write, FileShare.None))
        {
            await content.CopyToAsync(file, ct);
            file.Flush(flushToDisk: true);
        }

        File.Move(unfinished, path, overwrite: true);
        for (; folder?.FullName.Length >= _root.Length; folder = folder.Parent) _disk.FlushFolder(folder.FullName);
    }
}
