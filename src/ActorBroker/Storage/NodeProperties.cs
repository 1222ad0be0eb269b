using System.Globalization;
using System.Text;
using ActorBroker.Log;
using ActorBroker.Log.Files;
using ActorBroker.Messages;

namespace ActorBroker.Storage;

/// <summary>The file <c>node.properties</c>: which node a data folder belongs to, and in which format it is.</summary>
/// <param name="FolderId">Null: the version that wrote the file gave folders no id.</param>
/// <param name="Format">0: the file names none.</param>
/// <param name="IsMigrating">The format already locks out earlier releases, but their files may not be converted yet.</param>
internal sealed record NodeProperties(NodeId Node, Guid? FolderId, int Format, bool IsMigrating = false)
{
    public const string FileName = "node.properties";
    private const string NodeKey = "node.id=", FolderKey = "folder.id=", FormatKey = "format=", MigratingLine = "migrating=true";

    /// <returns>Null: the folder has no such file.</returns>
    /// <exception cref="NodeStartException">The file is damaged.</exception>
    /// <exception cref="LogIOException">It cannot be read.</exception>
    public static NodeProperties? Read(ILogFiles files, string folder)
    {
        var file = Path.Combine(folder, FileName);
        if (files.ReadAll(file) is not { } bytes)
        {
            return null;
        }

        using var reader = new StreamReader(new MemoryStream(bytes));    // an editor may have added a byte-order mark
        var lines = reader.ReadToEnd().Split('\r', '\n');
        Guid? folderId = ValueOf(FolderKey) is not { } text ? null
            : Guid.TryParse(text, out var id) && id != Guid.Empty ? id
            : throw Damaged();
        return new(new NodeId(Number(ValueOf(NodeKey))), folderId, Number(ValueOf(FormatKey) ?? "0"), lines.Contains(MigratingLine));

        string? ValueOf(string key) => Array.Find(lines, line => line.StartsWith(key, StringComparison.Ordinal))?[key.Length..].Trim();

        int Number(string? digits) =>
            int.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : throw Damaged();

        // Never generate a new ID for a folder that has one: the cluster would treat the folder as empty.
        NodeStartException Damaged() => new(
            $"{file} is damaged: restore its lines, node.id=<number>, folder.id=<uuid> and format=<number>, "
            + "or start with an empty data folder");
    }

    /// <summary>Like <see cref="Read"/>, for a folder that the node only inspects.</summary>
    /// <returns>Null also where the file is damaged or cannot be read.</returns>
    public static NodeProperties? TryRead(string folder)
    {
        try
        {
            return Read(new DiskFiles(), folder);
        }
        catch (Exception cause) when (cause is NodeStartException or LogIOException)
        {
            return null;
        }
    }

    public void Write(ILogFiles files, string folder) => files.Replace(
        Path.Combine(folder, FileName),
        Encoding.UTF8.GetBytes(
            string.Create(CultureInfo.InvariantCulture, $"{NodeKey}{Node}\n{FolderKey}{FolderId}\n{FormatKey}{Format}\n")
            + (IsMigrating ? $"{MigratingLine}\n" : "")));
}
