using System.Text.Json.Nodes;
using ActorBroker.Cli.Commands;
using ActorBroker.Cli.Output;

namespace ActorBroker.Cli.Erasure;

/// <summary>Prints what <c>erase</c> has found, and what it has done.</summary>
internal sealed class ErasureReport(CommandContext context, ErasureSelection selection)
{
    public void PrintDryRun(List<TopicSearch> searches) => context.List(TableOf(searches), searches, search => new JsonObject
    {
        ["topic"] = search.Target.Name,
        ["records"] = search.RecordCount,
        ["tableRows"] = search.RowCount,
        ["unsearched"] = search.Unsearched.ToJson(part => part),
    });

    /// <summary>Beside the prompt, so that a script's output stays the result.</summary>
    public async Task PrintPreviewAsync(List<TopicSearch> searches)
    {
        foreach (var line in TableOf(searches).Lines(context.Io.ErrorPalette)) await context.Io.Error.WriteLineAsync(line);
    }

    public async Task WarnAsync(List<TopicSearch> searches)
    {
        foreach (var search in searches.Where(each => each.LiveRowCount > 0))
        {
            await context.Io.WarnAsync($"the database behind {search.Target.Name} still has "
                + $"{MessageFormat.Count(search.LiveRowCount, "selected row")}: delete there first, so that the sinks learn of it");
        }

        var unsearched = searches.SelectMany(search => search.Unsearched).ToList();
        foreach (var part in unsearched) await context.Io.WarnAsync($"not searched: {TextTable.Printable(part)}");
        foreach (var key in unsearched is [] ? selection.Keys.Where(IsUnmatched) : [])
        {
            await context.Io.WarnAsync($"key '{TextTable.Printable(key)}' was never written, or is gone: check its spelling");
        }

        foreach (var field in selection.Fields.Select(field => $"{field}").Where(IsUnmatched))
        {
            await context.Io.WarnAsync($"no record has {TextTable.Printable(field)}: check its spelling");
        }

        bool IsUnmatched(string name) => !searches.Exists(search => search.Matched.Contains(name));
    }

    public void PrintResult(List<TopicErasure> erasures, UnreachedCopies unreached, bool isComplete)
    {
        var state = isComplete ? "the bytes have left its replicas, objects, table, caches and trash entries"
            : "the removal of the bytes begins within an hour (now with --wait)";
        foreach (var erasure in erasures.Where(each => each.HasErased))
        {
            context.Report($"erased {WhatOf(erasure)} in topic {erasure.Search.Target.Name}: {state}", new()
            {
                ["topic"] = erasure.Search.Target.Name,
                ["versions"] = erasure.Versions.ToJson(version => version),
                ["records"] = erasure.Search.RecordCount,
                ["tableRows"] = erasure.Search.RowCount,
                ["complete"] = isComplete,
                ["otherCopies"] = unreached.Of(erasure).ToJson(copy => copy),
            });
        }

        if (context.IsJson) return;
        context.Output.WriteLine("The erasure does not reach:");
        foreach (var copy in erasures.SelectMany(unreached.Of).Distinct()) context.Output.WriteLine($"  - {TextTable.Printable(copy)}");
    }

    private static TextTable TableOf(List<TopicSearch> searches)
    {
        var table = new TextTable("TOPIC", "RECORDS", "TABLE ROWS");
        foreach (var search in searches) table.Add(search.Target.Name, search.RecordCount, search.RowCount);
        return table;
    }

    private string WhatOf(TopicErasure erasure)
    {
        var search = erasure.Search;
        if (selection.Fields is [])
        {
            var keys = selection.Keys.Where((key, at) => search.Matched.Contains(key) || erasure.Versions.ElementAtOrDefault(at) > 0);
            return $"the records of {MessageFormat.Count(keys.Count(), "key")}";
        }

        return MessageFormat.Count(search.RecordCount, "record")
            + (search.RowCount is { } rows ? $" and {MessageFormat.Count(rows, "table row")}" : "");
    }
}
