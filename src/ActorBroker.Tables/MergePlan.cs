using System.Numerics;

namespace ActorBroker.Tables;

/// <summary>Chooses the data files to rewrite. Files of similar size are merged, so that a row is rewritten only a few times.</summary>
internal static class MergePlan
{
    /// <summary>The limit for one merge step. It bounds the step's memory, and how long new records wait for it.</summary>
    private const long WeightMax = 64 * ByteSizes.MiB;
    private const int FilesMax = 64;

    /// <summary>A file's weight is its size plus this much for each row, because rows that compress to nothing still take time.</summary>
    private const int RowWeight = 16;
    private const int FanIn = 8;

    /// <summary>If a table partition has received no small file for this many table versions, all its small files are merged, even those of
    /// different sizes.</summary>
    private const int IdleVersions = 20;

    /// <returns>Groups of files, each of which becomes one file.</returns>
    public static List<List<TableFile>> Next(FileSet files, long version)
    {
        List<List<TableFile>> plan = [];
        var (weight, count) = (0L, 0);
        foreach (var candidates in Candidates(files, version))
        {
            List<TableFile> group = [];
            foreach (var file in candidates.OrderBy(file => file.Path, StringComparer.Ordinal))
            {
                (weight, count) = (weight + WeightOf(file), count + 1);
                if (count > FilesMax || (weight > WeightMax && count > 1)) return plan.Count > 0 ? plan : [group];
                group.Add(file);
            }

            plan.Add(group);
        }

        return plan;
    }

    /// <summary>Whether the file's row groups are worth keeping as they are.</summary>
    public static bool IsLarge(TableFile file) => WeightOf(file) >= 2 * ByteSizes.MiB;

    /// <summary>Whether these files are as much as one step should rewrite.</summary>
    public static bool IsFull(List<TableFile> step) => step.Count >= FilesMax || step.Sum(WeightOf) >= WeightMax;

    /// <summary>As many of the files as one step should rewrite.</summary>
    public static List<TableFile> FirstStepOf(IEnumerable<TableFile> files)
    {
        List<TableFile> step = [];
        foreach (var file in files.TakeWhile(_ => !IsFull(step))) step.Add(file);
        return step;
    }

    private static (int, PartitionValue) PartitionOf(TableFile file) => (file.Spec, file.Partition);

    private static long WeightOf(TableFile file) => file.Bytes + (file.Rows * RowWeight);

    /// <summary>The file's size class. Weights within a class differ by a factor of up to <see cref="FanIn"/>.</summary>
    private static int ClassOf(TableFile file) => BitOperations.Log2((ulong)WeightOf(file) / (32 * ByteSizes.KiB)) / 3;

    private static IEnumerable<IEnumerable<TableFile>> Candidates(FileSet files, long version)
    {
        var isSparse = files.Data.ToLookup(file => files.DeletesOf(file)?.Rows * 3 > file.Rows);
        foreach (var partition in isSparse[true].GroupBy(PartitionOf)) yield return partition;
        foreach (var small in isSparse[false].Where(file => WeightOf(file) < WeightMax / 4).GroupBy(PartitionOf))
        {
            if (small.Skip(1).Any() && small.All(file => TableFolder.VersionOf(file.Path) < version - IdleVersions))
            {
                yield return small;
                continue;
            }

            foreach (var similar in small.GroupBy(ClassOf).Where(similar => similar.Count() >= FanIn)) yield return similar;
        }
    }
}
