using ActorBroker.Administration.Lineage;
using ActorBroker.Cli.Commands;
using ActorBroker.Client;

namespace ActorBroker.Cli.Erasure;

/// <summary>Names the copies of erased records that a command has not reached.</summary>
/// <param name="facts">Null if the lineage could not be read, for the reason in <paramref name="problem"/>.</param>
/// <param name="reached">The topics that the command has searched without a failure.</param>
internal sealed class UnreachedCopies(LineageFacts? facts, string? problem, HashSet<string> reached)
{
    public static async Task<UnreachedCopies> ReadAsync(CommandContext context, IEnumerable<TopicErasure> erasures)
    {
        HashSet<string> reached = [.. erasures.Where(each => each.Failure is null).Select(each => each.Search.Target.Name)];
        try
        {
            var schemas = RegistryAccess.SchemaPages(context, null);
            var facts = await new LineageReader(context.Admin, context.ClientAsync, schemas.Invoke, context.Cancellation).ReadAsync();
            return new(facts, null, reached);
        }
        catch (Exception failure) when (failure is BrokerException or CliException)
        {
            return new(null, failure.Message, reached);
        }
    }

    public string[] Of(TopicErasure erasure)
    {
        var (search, topic) = (erasure.Search, erasure.Search.Target.Name);
        var ofBroker = erasure.Committed.SelectMany(each => each.OtherCopies).Where(copy => !reached.Any(it => KeyErasure.Names(copy, it)));
        var unsearched = erasure.Versions is [_, ..] && erasure.Versions.All(version => version > 0) && search.FoundRecords is []
            ? []
            : search.Unsearched;
        string[] atSource = search.LiveRowCount == 0 ? [] :
        [
            $"the database behind {topic}, which still has {MessageFormat.Count(search.LiveRowCount, "erased row")} and publishes a row "
            + "again when it changes: delete there, and then erase again",
        ];
        string[] cached = erasure.HasErased && search.Target.MayHaveTable
            ? ["other users' caches of `query`, until their next query"]
            : [];
        return [.. atSource.Concat(unsearched).Concat(erasure.HasErased ? DownstreamOf(topic) : []).Concat(cached).Union(ofBroker)];
    }

    /// <summary>What has read the topic, directly or through other topics, as far as the user may see it.</summary>
    private IEnumerable<string> DownstreamOf(string topic)
    {
        if (facts is null) return [$"its readers, which could not be listed: {problem}"];

        var samples = topic + InternalNames.RejectedSuffix;
        var vertices = (LineageBuilder.Build(facts, topic)?.Vertices ?? []).Where(vertex => vertex.Downstream > 0)
            .Concat(facts.Topics.Contains(samples) ? [new(samples, VertexKind.Topic, samples)] : []);
        return from vertex in vertices
               where vertex.Kind is not (VertexKind.Topic or VertexKind.Table) || !reached.Contains(vertex.Name)
               select $"the {(vertex.Kind == VertexKind.ShareGroup ? "share group" : $"{vertex.Kind}".ToLowerInvariant())} {vertex.Name}";
    }
}
