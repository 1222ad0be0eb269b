using System.Globalization;
using ActorBroker.Limits;
using ActorBroker.Messages;
using Akka.Actor;

namespace ActorBroker.History;

/// <summary>Takes down what has happened on a node, and why. Never holds anybody up: what there is no room for is counted.</summary>
/// <remarks>Any thread. Where a node keeps no history there is no trail, and <c>trail?.Add(…)</c> does not even make the sentence.</remarks>
/// <param name="writer">Brings <see cref="WriteEvent"/> to an <see cref="EventWriterActor"/>.</param>
internal sealed class EventTrail(IActorRef writer, NodeId node, TimeProvider clock)
{
    private const int NameLettersMax = 250;
    private const int TextLettersMax = 1000;

    /// <summary>About what an event takes in memory beside its texts, and a partition beside its topic's name.</summary>
    private const int EventBytes = 300;
    private const int PartitionBytes = 16;

    /// <summary>Anybody who reaches the port can have a connection closed: such events get so little room that they wash nothing else away.</summary>
    private readonly LogGate _clients = new(clock, TimeSpan.FromMinutes(1), linesMax: 60, sourceLinesMax: 20);

    private volatile CausalEvent? _outage;

    public NodeId Node => node;

    /// <summary>That most nodes cannot be reached, as long as it is so. Nothing can be written then, and the node starts again: see <see cref="GoOnAfter"/>.</summary>
    public CausalEvent? Outage => _outage;

    public TimeProvider Clock => clock;

    /// <summary>Bytes of the events that are on their way to the writer.</summary>
    public Backlog Waiting { get; } = new(16 * ByteSizes.MiB);

    /// <summary>A duration as a sentence has it: <c>45 s</c>, <c>0.3 s</c>.</summary>
    public static string Seconds(TimeSpan time) => time.TotalSeconds switch
    {
        >= 10 and var many => string.Create(CultureInfo.InvariantCulture, $"{many:0} s"),
        >= 1 and var few => string.Create(CultureInfo.InvariantCulture, $"{few:0.#} s"),
        var part => string.Create(CultureInfo.InvariantCulture, $"{part:0.###} s"),
    };

    /// <summary><c>10.0.0.7</c> of <c>10.0.0.7:51234</c>, <c>::1</c> of <c>[::1]:51234</c>.</summary>
    public static string AddressOf(string endPoint) => endPoint.LastIndexOf(':') is > 0 and var colon ? endPoint[..colon].Trim('[', ']') : endPoint;

    /// <summary>What a client has said, short enough to leave room for the rest of a sentence.</summary>
    [return: System.Diagnostics.CodeAnalysis.NotNullIfNotNull(nameof(name))]
    public static string? Short(string? name) => Printable(name, NameLettersMax);

    public void Add(CausalEvent told)
    {
        told = Dated(told);
        var bytes = EventBytes + (2L * (told.What.Length + told.Cause.Length)) + told.Partitions.Sum(partition => PartitionBytes + (long)partition.Topic.Length);
        if (Waiting.TryAdd(bytes))
        {
            writer.Tell(new WriteEvent(told, bytes), ActorRefs.NoSender);
        }
    }

    /// <summary>Without a majority no node leads the metadata, who would tell of those that are offline.</summary>
    /// <param name="lost">The nodes that cannot be reached; none: most can again.</param>
    public void AddOutage(int[] lost)
    {
        if (lost.Length == 0)
        {
            AddOutageOver(_outage, "they answer");
            _outage = null;
            return;
        }

        var cause = $"{Words.Nodes(lost)} cannot be reached; partitions that need them for a majority are unavailable";
        Add(_outage = Dated(new CausalEvent(EventKinds.Node, $"node {node} lost the majority", cause) { Nodes = [node.Value, .. lost] }));
    }

    /// <summary>Takes down the <see cref="Outage"/> by which the node's life before this one has ended.</summary>
    public void GoOnAfter(CausalEvent outage)
    {
        Add(outage);
        AddOutageOver(outage, "it has started again, and found the others");
    }

    /// <summary>For what happens to a connection. Clients try again: the same, whatever the numbers in it, is taken down once a minute.</summary>
    public void AddOfClient(CausalEvent told)
    {
        var subject = string.Concat($"{told.Kind} {Short(told.Client)} {Short(told.Cause)}".Where(letter => !char.IsAsciiDigit(letter)));
        if (_clients.TryPass(out _, told.Address, subject: (told.Address, Short(told.Client), subject)))
        {
            Add(told);
        }
    }

    /// <summary>With time and reporter, and with texts that are bounded and fit one line.</summary>
    public CausalEvent Dated(CausalEvent told) => told with
    {
        Time = told.Time == default ? clock.GetUtcNow() : told.Time,
        Reporter = node.Value,
        What = Printable(told.What, TextLettersMax)!,
        Cause = Printable(told.Cause, TextLettersMax)!,
        Group = Short(told.Group),
        Member = Short(told.Member),
        Client = Short(told.Client),
        User = Short(told.User),
        TransactionalId = Short(told.TransactionalId),
    };

    private void AddOutageOver(CausalEvent? outage, string cause) =>
        Add(new CausalEvent(EventKinds.Node, $"node {node} rejoined the majority", cause) { Nodes = outage?.Nodes ?? [node.Value] });

    private static string? Printable(string? text, int lettersMax) => text is null || (text.Length <= lettersMax && !text.Any(char.IsControl))
        ? text
        : string.Concat(Words.Cut(text, lettersMax).Select(letter => char.IsControl(letter) ? '?' : letter));
}

/// <summary>Command to an <see cref="EventWriterActor"/>.</summary>
/// <param name="Bytes">What it counts for in <see cref="EventTrail.Waiting"/>.</param>
internal sealed record WriteEvent(CausalEvent Event, long Bytes);
