using ActorBroker.Connect.Running;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Connect.Mirror;

/// <summary>The state of a mirror's run.</summary>
internal sealed class MirrorOffsets(StateView stored) : SourceState(stored)
{
    /// <summary>The next offset at the source.</summary>
    public static readonly StateFamily<TopicPartition, long?> Next = new("", KeyFormat.Partition, StateFormat.Number);

    private static readonly StateFamily<string?> AlarmsBySubject = new("alarm ", StateFormat.Text);

    public IEnumerable<string> Alarms => EntriesOf(AlarmsBySubject).Select(each => each.Value!).Order();

    public Offset? NextOf(TopicPartition partition) => this[Next[partition]] is { } next ? new(next) : null;

    /// <param name="text">Null clears the alarm.</param>
    public void Alarm(string subject, string? text) => this[AlarmsBySubject[subject]] = text;

    public void ForgetOffsets(string topic) => Retain(Next, KeysOf(Next).Where(partition => partition.Topic != topic));
}
