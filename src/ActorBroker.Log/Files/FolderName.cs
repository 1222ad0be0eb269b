using System.Text;

namespace ActorBroker.Log.Files;

/// <summary>Builds the names of renamed log directories.</summary>
internal static class FolderName
{
    /// <summary>The name limit of common file systems, in bytes. The longest topic name comes close to it.</summary>
    private const int BytesMax = 255;

    /// <summary>Appends a suffix to the path. If the name would be too long, a checksum replaces its last characters.</summary>
    /// <param name="folder">Its name is ASCII.</param>
    public static string WithEnding(string folder, string ending)
    {
        var name = Path.GetFileName(folder);
        if (name.Length + ending.Length <= BytesMax)
        {
            return folder + ending;
        }

        var checksum = $"~{Crc32C.Of(Encoding.ASCII.GetBytes(name)):x8}";
        return Path.Combine(Path.GetDirectoryName(folder) ?? "", name[..(BytesMax - checksum.Length - ending.Length)] + checksum + ending);
    }
}
