using ActorBroker.Log;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Validation;

/// <summary>Validates the batches of one <see cref="ValidationQueue"/> in order, and sends those that pass to their partitions.</summary>
/// <remarks>A recent copy of the registry is enough to accept a batch. To reject one for its schema, the copy must have been read after the
/// batch arrived.</remarks>
internal sealed class BatchValidatorActor : ReceiveActor
{
    private readonly SchemaValidation _node;
    private readonly IActorRef _reader;
    private readonly IActorRef _costly;
    private readonly ILoggingAdapter _log = Context.GetLogger();

    /// <summary>Bounded by <see cref="SchemaValidation.TryReserve"/>.</summary>
    private readonly Queue<QueuedBatch> _batches = [];

    /// <summary>The work on the first batch, once it has begun.</summary>
    private BatchValidation? _current;

    public BatchValidatorActor(SchemaValidation node, IActorRef reader, IActorRef costly)
    {
        (_node, _reader, _costly) = (node, reader, costly);
        Receive<QueuedBatch>(batch =>
        {
            _batches.Enqueue(batch);
            if (_batches.Count == 1) Step();
        });
        Receive<SliceEnded>(_ => Step());
        Receive<RegistryRead>(_ => Step());
    }

    /// <summary>Works on the first batch. Unless the queue is empty afterwards, exactly one message will call it again.</summary>
    private void Step()
    {
        var batch = _batches.Peek();
        if (!batch.Command.Settings.IsOn)
        {
            Accept(batch);    // it has only waited for earlier batches
        }
        else if (HasTimedOut(batch))
        {
            GiveUp(batch, $"schema validation did not end within {batch.Command.Timeout.TotalMilliseconds} ms");
        }
        else if (_current is null)
        {
            Begin(batch);
        }
        else
        {
            Run(batch, _current);
        }
    }

    /// <summary>A topic that only warns leaves half of the time for storing the batch unchecked.</summary>
    private bool HasTimedOut(QueuedBatch batch)
    {
        var timeout = batch.Command.Settings.OnlyWarns ? batch.Command.Timeout / 2 : batch.Command.Timeout;
        return _node.Clock.GetElapsedTime(batch.ArrivedAt) > timeout;
    }

    private void Begin(QueuedBatch batch)
    {
        var view = ReadAfterArrival(batch) ?? _node.Registry.Recent();
        if (view?.Catalog is null)
        {
            AwaitRegistry(batch, view);
            return;
        }

        _current = new(batch.Command, _node.Registry.Last!, _node.Clock);
        Run(batch, _current);
    }

    /// <summary>The last view, if its read began after the batch arrived.</summary>
    private RegistryView? ReadAfterArrival(QueuedBatch batch) =>
        _node.Registry.Last is { } view && view.Read > batch.ReadsBefore ? view : null;

    private void Run(QueuedBatch batch, BatchValidation validation)
    {
        if (!validation.IsDone && validation.IsCostly)
        {
            _costly.Tell(validation);
            return;
        }

        if (!validation.IsDone) validation.RunSlice();
        if (!validation.IsDone)
        {
            Self.Tell(new SliceEnded());
            return;
        }

        // The latest version of a subject is unknown while the registry is unavailable.
        var last = _node.Registry.Last!;
        var needsRegistry = validation.DependsOnRegistry
            || (last.Failure is not null && Array.Exists(validation.Fields, field => field.HasUsedLatest));
        if (!needsRegistry || IsComplete(validation.View) || (IsComplete(last) && last.Catalog == validation.View.Catalog))
        {
            Conclude(batch, validation);
        }
        else if (IsComplete(last))
        {
            _current = null;
            Self.Tell(new SliceEnded());
        }
        else
        {
            AwaitRegistry(batch, last);
        }

        bool IsComplete(RegistryView view) => view.Read > batch.ReadsBefore && view.Failure is null;
    }

    /// <summary>Waits for a read that begins after the batch's arrival, unless one has failed. A topic that only warns does not wait for a
    /// registry that is down.</summary>
    private void AwaitRegistry(QueuedBatch batch, RegistryView? view)
    {
        if (view?.Failure is { } failure && (view.Read > batch.ReadsBefore || batch.Command.Settings.OnlyWarns))
        {
            GiveUp(batch, $"the schema registry is unavailable, because its topic {InternalNames.Schemas} cannot be read: {failure}");
            return;
        }

        _reader.Tell(new ReadRegistry(batch.ReadsBefore));
    }

    private void Conclude(QueuedBatch batch, BatchValidation validation)
    {
        var command = batch.Command;
        var (producer, counters) = (command.Producer, _node.Instruments.Of(command.Producer));

        // A caller that stores the records itself sends the valid ones again.
        counters.AddValidated(command.Then is null ? validation.InvalidCount : validation.Validated);
        counters.AddUnchecked(command.Settings.OnlyWarns ? BatchView.Of(command.Batch).RecordCount - validation.Validated : 0);
        foreach (var field in validation.Fields)
        {
            foreach (var id in field.SchemaIds) _node.Observer?.OnSchema(producer, id, field.Rule.IsKey);
        }

        if (validation.InvalidCount == 0)
        {
            Accept(batch);
            return;
        }

        var ((index, reason), count) = (validation.Invalid[0], validation.InvalidCount);
        counters.AddViolations(count, isRejected: !command.Settings.OnlyWarns);
        _node.Observer?.OnViolations(producer, count, reason!, isRejected: !command.Settings.OnlyWarns);
        var message = $"record {index} of the batch fails schema validation: {reason}" + (count > 1 ? $" ({count} records fail)" : "");
        Log(command, message, validation.Defect);
        if (command.Settings.OnlyWarns) Accept(batch);
        else Reject(batch, new(command.Id, message, validation.Invalid) { Validated = validation.Validated });
    }

    /// <summary>A rejection is logged by the connection.</summary>
    private void Log(ValidateBatch command, string message, Exception? defect)
    {
        var (_, topic, user, clientId) = command.Producer;
        if ((defect is null && !command.Settings.OnlyWarns) || !_node.Warnings.TryPass(out _, user, clientId, (topic, user, clientId)))
        {
            return;
        }

        var client = string.Concat(clientId.Take(100).Select(each => char.IsControl(each) ? '?' : each));
        if (defect is not null) _log.Error(defect, "Could not validate a record of client {0} ({1}) for topic {2}", client, user, topic);
        else _log.Warning("Topic {0} stores invalid records of client {1} ({2}), because it only warns: {3}", topic, client, user, message);
    }

    private void GiveUp(QueuedBatch batch, string why)
    {
        _node.Instruments.Of(batch.Command.Producer).AddUnchecked(BatchView.Of(batch.Command.Batch).RecordCount);
        if (batch.Command.Settings.OnlyWarns) Accept(batch);
        else Reject(batch, new(batch.Command.Id, why, []));
    }

    private void Accept(QueuedBatch batch)
    {
        var command = batch.Command;
        if (command.Then is not null) _node.Observer?.OnBatch(command.Producer, BatchView.Of(command.Batch));
        command.Batch.Dispose();
        if (command.Then is var (partition, append)) partition.Tell(append, batch.ReplyTo);
        else batch.ReplyTo.Tell(new BatchAccepted(command.Id));
        Next();
    }

    private void Reject(QueuedBatch batch, BatchRejected reply)
    {
        batch.Command.Release();
        batch.ReplyTo.Tell(reply);
        Next();
    }

    private void Next()
    {
        var done = _batches.Dequeue();
        _current = null;
        done.Queue.Complete(done.Command);
        if (_batches.Count > 0) Self.Tell(new SliceEnded());
    }
}
