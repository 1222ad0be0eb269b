extern alias NodeProgram;

using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Messages.Door;
using ActorBroker.Security.Access;
using ActorBroker.Sessions;
using ActorBroker.Simulation.Scripts;
using ActorBroker.Simulation.Workload;
using Akka.Actor;
using Microsoft.AspNetCore.Http;
using NodeProgram::ActorBroker.Node;

namespace ActorBroker.Simulation.Model;

/// <summary>The ways in that any node serves for all partitions: the HTTP route, without its web server, and the Akka gateway.</summary>
internal sealed class NodeWriters(ScriptContext run)
{
    private readonly Dictionary<NodeServices, TopicsRoute> _routes = new(ReferenceEqualityComparer.Instance);

    public async Task PostAsync(TopicModel topic, SentRecord[] records)
    {
        var node = (await AnyNodeOf(topic).ReadyAsync()).Services;
        var route = _routes.GetValueOrDefault(node) ?? (_routes[node] = new TopicsRoute(node, topic.Cluster.Client));
        var permissions = new ClientPermissions(node.Security.Access, () => node.Metadata.Current.Access, "clients");
        using var response = new MemoryStream();
        var http = new DefaultHttpContext { Request = { QueryString = new("?batch=base64") }, Response = { Body = response } };
        var body = Encoding.UTF8.GetBytes($"[{string.Join(',', records.Select(record => JsonOf(record.Content)))}]");
        await route.RespondAsync(http, new HttpCaller(node, "http", permissions, "clients"), topic.Name, body, default);
        var results = JsonNode.Parse(response.ToArray())!.AsArray();
        foreach (var (record, result) in records.Zip(results))
        {
            Enter(record, (long?)result!["offset"], isRefused: (int?)result["error_code"] is 400 or 413);
        }

        if (results.Max(result => (string?)result!["message"]) is { } message) throw new Client.BrokerException(default, message);
    }

    public async Task TellGatewayAsync(TopicModel topic, SentRecord[] records)
    {
        var node = AnyNodeOf(topic);
        var gateway = node.Machine!.System.ActorSelection(BrokerGateway.Path);
        await node.ReadyAsync();
        await Task.WhenAll(records.Select(async record =>
        {
            var produce = new Produce(topic.Name, MemoryOf(record.Content.Key), MemoryOf(record.Content.Value))
            {
                Headers = [.. record.Content.Headers.Select(header => new GatewayHeader(header.Key, MemoryOf(header.Value)))],
                TimestampMs = record.SentTimestamp,
            };
            var reply = await gateway.Ask<IGatewayMessage>(produce, Timeout.InfiniteTimeSpan);
            Enter(record, (reply as Produced)?.Offset, isRefused: reply is ProduceFailed { IsRetriable: false });
            if (reply is ProduceFailed failed) throw new Client.BrokerException(default, failed.Reason);
        }));
    }

    private static void Enter(SentRecord record, long? offset, bool isRefused)
    {
        record.Outcome = offset is not null ? Outcome.Committed : isRefused ? Outcome.Refused : record.Outcome;
        record.Offset = record.MayBeDelayed ? record.Offset : offset ?? record.Offset;
    }

    private static ReadOnlyMemory<byte>? MemoryOf(byte[]? bytes) => bytes is null ? default(ReadOnlyMemory<byte>?) : bytes;

    /// <summary>Written by hand, because the names of headers can repeat.</summary>
    private static string JsonOf(RecordContent record)
    {
        var headers = string.Join(',', record.Headers.Select(header => $"{Json(header.Key)}:{Json(header.Value)}"));
        return $$"""{"headers":{{{headers}}},"key":{{Json(record.Key)}},"value":{{Json(record.Value)}}}""";

        static string Json<T>(T value) => JsonSerializer.Serialize(value);
    }

    private Node AnyNodeOf(TopicModel topic) => topic.Cluster.Running.ToArray() is [_, ..] running
        ? running[run.World.Random.Next(running.Length)]
        : throw new Client.BrokerException(default, "no node runs");
}
