using ActorBroker.Log;
using ActorBroker.Sessions;
using ActorBroker.Topics;
using ActorBroker.Validation;
using Akka.Actor;
using Record = ActorBroker.Client.ProducerRecord<byte[], byte[]>;

namespace ActorBroker.Node;

/// <summary>Validates a request's records before they are sent. The leader validates them again, but it rejects whole batches, and the
/// route's producer puts the records of several requests into one.</summary>
internal static class PostedValidation
{
    /// <summary>Ends before the request does, so that the response can give the cause.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(15);

    public static ValidationSettings SettingsOf(NodeServices node, string topic) =>
        node.Metadata.Current.Topic(topic) is { } known && ValidationSettings.IsOnIn(known.Configs)
            ? node.TopicDefaults.With(known.Configs).Validation
            : ValidationSettings.Off;

    /// <returns>Null if all records may be sent.</returns>
    public static async Task<BatchRejected?> CheckAsync(
        NodeServices node, HttpCaller caller, ValidationSettings settings, List<Record> records, CancellationToken ct)
    {
        if (!settings.IsOn || settings.OnlyWarns || records.Count == 0 || node.Metadata.Current.Topic(records[0].Topic) is not { } topic)
        {
            return null;
        }

        var batch = new BatchWriter();
        foreach (var record in records) batch.Add(0, record.Key, record.Value, record.Headers);
        try
        {
            var producer = caller.ProducerOf(topic.Id, topic.Name);
            return await node.Validation!.CheckAsync(producer, settings, batch.ToLease(), Timeout, ct);
        }
        catch (AskTimeoutException)
        {
            return new(default, $"schema validation did not end within {Timeout.TotalSeconds} s", []);
        }
    }
}
