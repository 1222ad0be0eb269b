using System.Diagnostics;

namespace ActorBroker.Benchmarks.Core;

/// <summary>What the disk takes from a program that only writes and flushes: one thread for each new file appends pieces as large as
/// librdkafka's batches.</summary>
internal static class DiskWriter
{
    private const int PieceBytes = 1_000_000;

    /// <param name="bytes">Of all files together.</param>
    /// <param name="flushesEachPiece">Otherwise each file is flushed once, at its end.</param>
    /// <returns>Seconds. The files are deleted afterwards.</returns>
    public static async Task<double> WriteAsync(string folder, int files, long bytes, bool flushesEachPiece)
    {
        var piece = new byte[PieceBytes];
        Array.Fill(piece, (byte)'x');
        string[] paths = [.. Enumerable.Range(0, files).Select(number => Path.Combine(folder, $"disk-{number}"))];
        var started = Stopwatch.GetTimestamp();
        await Task.WhenAll(paths.Select(path => Task.Factory.StartNew(
            () => Write(path), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default)));
        var took = Stopwatch.GetElapsedTime(started);
        Array.ForEach(paths, File.Delete);
        return took.TotalSeconds;

        void Write(string path)
        {
            using var file = File.OpenHandle(path, FileMode.CreateNew, FileAccess.Write);
            for (long at = 0, length = bytes / files; at < length; at += PieceBytes)
            {
                RandomAccess.Write(file, piece.AsSpan(0, (int)Math.Min(PieceBytes, length - at)), at);
                if (flushesEachPiece || at + PieceBytes >= length) RandomAccess.FlushToDisk(file);
            }
        }
    }
}
