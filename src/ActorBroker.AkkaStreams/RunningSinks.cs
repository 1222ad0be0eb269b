using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using ActorBroker.Client;
using Akka.Actor;

namespace ActorBroker.Streams;

/// <summary>What a source needs to know about a commit sink.</summary>
/// <param name="onRefused">Called on any thread when the broker refuses a commit for good.</param>
internal sealed class SinkStatus(Action<Exception> onRefused)
{
    private volatile bool _hasInputEnded;

    /// <summary>Whether no further offset will reach it.</summary>
    public bool HasInputEnded => _hasInputEnded;

    /// <summary>What its input has failed with. Set before <see cref="HasInputEnded"/>.</summary>
    public Exception? Failure { get; private set; }

    public void EndInput(Exception? failure)
    {
        Failure ??= failure;
        _hasInputEnded = true;
    }

    public void Refuse(Exception refusal) => onRefused(refusal);
}

/// <summary>A client's commit sinks, by the stream in which each runs. A sink meets its source through the first offset. If the stream
/// drops every record, the source has only this to learn when the stream has drained.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed partial class RunningSinks
{
    private static readonly ConditionalWeakTable<BrokerClient, RunningSinks> OfClients = [];

    private readonly ConcurrentDictionary<SinkStatus, string> _streams = [];

    /// <summary>Akka names the actors of one materialization alike, such as <c>Flow-7-0-select</c> and <c>Flow-7-1-ignore</c>.</summary>
    private static string CurrentStream
    {
        get
        {
            var path = ActorCell.GetCurrentSelfOrNoSender()?.Path.ToString() ?? "";
            return StreamName().Match(path) is { Success: true } name ? name.Value : path;
        }
    }

    public static RunningSinks Of(BrokerClient client) => OfClients.GetOrCreateValue(client);

    /// <summary>Call it in the sink's stage.</summary>
    public void Add(SinkStatus sink) => _streams[sink] = CurrentStream;

    public void Remove(SinkStatus sink) => _streams.TryRemove(sink, out _);

    /// <summary>Call it in any stage of the stream.</summary>
    public SinkStatus[] InCurrentStream()
    {
        var stream = CurrentStream;
        return [.. _streams.Where(each => each.Value == stream).Select(each => each.Key)];
    }

    [GeneratedRegex(@"^.*/[^/]*?-\d+(?=-\d+-[^/]*$)")]
    private static partial Regex StreamName();
}
