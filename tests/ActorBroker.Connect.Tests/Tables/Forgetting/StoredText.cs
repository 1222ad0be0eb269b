using System.IO.Compression;
using System.Text;
using ActorBroker.Connect.Columnar;
using ActorBroker.Objects;
using ActorBroker.Registry.Rows;
using ActorBroker.Tables;
using Avro.IO;

namespace ActorBroker.Connect.Tests.Tables.Forgetting;

/// <summary>Searches files for a text, also inside the compressed parts of a table's files.</summary>
/// <remarks>Of a data file's values, it decodes the key and the first field, which must be a string.</remarks>
internal static class StoredText
{
    private static readonly Column[] Columns =
        [.. IcebergSchema.RecordColumns, new(IcebergSchema.LastRecordColumnId + 1, "first", TypeWidening.Text)];

    /// <returns>The names of the objects that have the text.</returns>
    public static Task<List<string>> FindAsync(MemoryObjectStore store, string text) =>
        FindAsync(store.Objects.Select(each => (each.Key, each.Value)), [text]);

    /// <returns>The paths of the files that have one of the texts.</returns>
    public static Task<List<string>> FindAsync(string folder, string[] texts) =>
        FindAsync(Directory.GetFiles(folder, "*", SearchOption.AllDirectories).Select(path => (path, ReadIfPresent(path))), texts);

    private static byte[] ReadIfPresent(string path)
    {
        try
        {
            // A lock file cannot be opened, and is empty.
            return new FileInfo(path).Length == 0 ? [] : File.ReadAllBytes(path);
        }
        catch (IOException gone) when (gone is FileNotFoundException or DirectoryNotFoundException)
        {
            return [];
        }
    }

    private static async Task<List<string>> FindAsync(IEnumerable<(string Name, byte[] Content)> files, string[] texts)
    {
        var wanted = Array.ConvertAll(texts, Encoding.UTF8.GetBytes);
        List<string> found = [];
        foreach (var (name, content) in files)
        {
            byte[] all = [.. content, .. await DecodeAsync(content)];
            if (wanted.Any(text => all.AsSpan().IndexOf(text) >= 0)) found.Add(name);
        }

        return found;
    }

    private static async Task<byte[]> DecodeAsync(byte[] content)
    {
        if (content.AsSpan().StartsWith("Obj\u0001"u8) && content.AsSpan().EndsWith("ActorBrokerTable"u8)) return Inflate(content);
        if (!content.AsSpan().StartsWith("PAR1"u8) || !content.AsSpan(4).EndsWith("PAR1"u8)) return [];

        using var text = new MemoryStream();
        await using var reader = await DataFileReader.OpenAsync(content, default);
        var rows = new RowBuffer(Columns);
        foreach (var group in reader.Groups) await reader.ReadAsync(group.Number, rows, default);
        foreach (var column in (ColumnVector[])[rows.Key, rows.Root.Children[^1]])
        {
            foreach (var row in Enumerable.Range(0, rows.Count).Where(column.Has)) text.Write(column.BytesAt(row).Span);
        }

        return text.ToArray();
    }

    private static byte[] Inflate(byte[] avro)
    {
        using var file = new MemoryStream(avro, 4, avro.Length - 4);
        var from = new BinaryDecoder(file);
        _ = from.ReadItems(() => (from.ReadString(), from.ReadString()));
        from.SkipFixed(16);
        if (file.Position == file.Length) return [];
        from.SkipLong();
        using var block = new MemoryStream();
        using var deflate = new DeflateStream(
            new MemoryStream(from.ReadBytes()), CompressionMode.Decompress);
        deflate.CopyTo(block);
        return block.ToArray();
    }
}
