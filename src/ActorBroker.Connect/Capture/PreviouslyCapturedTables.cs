using ActorBroker.Client;
using ActorBroker.Connect.Running;
using ActorBroker.Messages.Delivery;

namespace ActorBroker.Connect.Capture;

/// <summary>Finds, by their topics, the tables that a connector captured before a reset or a restore removed its offsets.</summary>
internal static class PreviouslyCapturedTables
{
    /// <param name="isWanted">Receives a schema and table, escaped as in a topic's name.</param>
    public static async Task<List<string>> FindTablesAsync(ChangeCapture capture, Func<string, bool> isWanted, CancellationToken ct)
    {
        var context = capture.Context;
        List<string> names = [];
        if (context.Client is null) return names;
        var (transforms, prefix) = (new Transforms(context.Settings), $"{context.Name}.");
        foreach (var topic in await context.Client.Admin.ListTopicsAsync(ct: ct))
        {
            if (DeadLetterAdmin.IsDeadLetterTopic(topic.Name) || RetryTopics.GroupOf(topic.Name) is not null) continue;
            string[] found = [.. transforms.OriginsOf(topic.Name).Where(origin => origin.StartsWith(prefix, StringComparison.Ordinal))
                .Select(origin => origin[prefix.Length..]).Where(isWanted)];

            // A topic may have been restored without its records, which its sinks still have.
            var hadRows = Array.Exists(found, name => capture.Progress[WrittenTopics.Inherited[prefix + name]]);
            if (found is []) continue;
            if (hadRows || await context.Client.Admin.HasHadRecordsAsync(topic.Name, ct)) names.AddRange(found);
        }

        return names;
    }
}
