using System.Security.Cryptography;
using Microsoft.Win32.SafeHandles;

namespace ActorBroker.Connect.Files;

/// <summary>An open file that other processes may write, truncate, rename or delete.</summary>
internal sealed class OpenFile(SafeFileHandle handle) : IDisposable
{
    public const int SampleBytes = 4096;

    public long Length => RandomAccess.GetLength(handle);

    /// <summary>The length is read before the time, or an append in between would later look like a change without growth.</summary>
    public FileVersion Version => new(FileIds.Of(handle), Length, File.GetLastWriteTimeUtc(handle));

    public static string HashOf(ReadOnlySpan<byte> sample) => Convert.ToHexStringLower(SHA256.HashData(sample), 0, 8);

    /// <returns>Null if the file does not exist.</returns>
    public static OpenFile? At(string path)
    {
        try
        {
            return new(File.OpenHandle(path, share: FileShare.ReadWrite | FileShare.Delete));
        }
        catch (FileNotFoundException)
        {
            return null;
        }
    }

    /// <returns>Fewer bytes only where the file ends.</returns>
    public ReadOnlySpan<byte> Read(long offset, int count)
    {
        var (bytes, filled) = (new byte[Math.Clamp(Length - offset, 0, count)], 0);
        while (filled < bytes.Length && RandomAccess.Read(handle, bytes.AsSpan(filled), offset + filled) is > 0 and var read)
        {
            filled += read;
        }

        return bytes.AsSpan(0, filled);
    }

    /// <summary>Hashes the last <see cref="SampleBytes"/> bytes before an offset.</summary>
    public string HashBefore(long end) => HashOf(Read(Math.Max(0, end - SampleBytes), (int)Math.Min(end, SampleBytes)));

    public void Dispose() => handle.Dispose();
}
