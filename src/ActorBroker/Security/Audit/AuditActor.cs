using System.Globalization;
using ActorBroker.Limits;
using ActorBroker.Log;
using ActorBroker.Log.Files;
using ActorBroker.Messages.Door;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Security.Audit;

/// <summary>Writes the audit log as JSON lines, to files in the data directory and to a topic.</summary>
/// <remarks>Files roll by size and the oldest is deleted, so that denied requests cannot fill the disk.</remarks>
internal sealed class AuditActor : ReceiveActor, IWithTimers
{
    private const int FileBytesMax = 64 * ByteSizes.MiB;
    private const int FilesMax = 10;
    private const int InFlightMax = 1000;
    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan WarningInterval = TimeSpan.FromMinutes(1);

    private readonly ILogFiles _files;
    private readonly string _folder;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly Outbox _outbox;
    private ILogFile? _file;
    private Action<Produce>? _write;
    private long _correlation;

    /// <param name="folder">A directory used only for the audit log.</param>
    /// <param name="topic">Null: files only.</param>
    public AuditActor(ILogFiles files, string folder, string? topic)
    {
        (_files, _folder) = (files, folder);
        _outbox = new Outbox(this, Produce, InFlightMax, ResponseTimeout);
        Receive<WriteAudit>(write =>
        {
            write.From.OnWritten();
            var line = write.Entry.ToJson();
            Write([.. line, (byte)'\n'], write.Entry.Time);
            if (_outbox.IsFull)
            {
                Warn($"too many wait for the topic {topic}, so new ones are only in {folder}");
            }
            else if (topic is not null)
            {
                _outbox.Add(new Produce(topic, null, line, ++_correlation));
            }
        });
        Receive<SetAuditWriter>(opened => _write = opened.Write);
        Receive<Produced>(produced => _outbox.Remove(produced.Correlation));
        Receive<Outbox.RetryTick>(tick => _outbox.Send(tick.Correlation));
        Receive<WarningIntervalOver>(_ => { });
        Receive<ProduceFailed>(OnFailed);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PostStop()
    {
        Close();
        if (_outbox.Count > 0)
        {
            _log.Warning("The audit topic may lack {0} of this node's last entries. They are in {1}", _outbox.Count, _folder);
        }
    }

    /// <summary>A starting node cannot write to topics yet.</summary>
    private void Produce(Produce record)
    {
        if (_write is null)
        {
            _outbox.RetryAfter(record.Correlation, Outbox.RefusedPause);
        }
        else
        {
            _write(record);
        }
    }

    private void OnFailed(ProduceFailed failed)
    {
        if (failed.IsRetriable)
        {
            _outbox.RetryAfter(failed.Correlation, Outbox.RefusedPause);
        }
        else
        {
            _outbox.Remove(failed.Correlation);
            Warn($"one is only in the files of the node that made it. {failed.Reason}");
        }
    }

    private void Write(byte[] line, DateTimeOffset now)
    {
        try
        {
            if (_file is null || _file.Length + line.Length > FileBytesMax)
            {
                Roll(now);
            }

            _file!.Write(line, _file.Length);
        }
        catch (LogIOException cause)
        {
            Warn(cause.Message);
        }
    }

    private void Roll(DateTimeOffset now)
    {
        Close();
        _files.CreateFolder(_folder);
        var names = _files.ListFiles(_folder);
        foreach (var old in names.Take(names.Count - FilesMax + 1))
        {
            _files.DeleteFile(Path.Combine(_folder, old));
        }

        _file = _files.Open(
            Path.Combine(_folder, string.Create(CultureInfo.InvariantCulture, $"{now.UtcDateTime:yyyyMMdd'T'HHmmssfff}.jsonl")));
    }

    /// <summary>Flushes the file before closing it, because only a flush reveals that the disk has lost entries which it had
    /// accepted.</summary>
    private void Close()
    {
        using var file = _file;
        _file = null;
        try
        {
            file?.Flush();
        }
        catch (LogIOException cause)
        {
            _log.Warning("The audit log lacks entries: {0}", cause.Message);
        }
    }

    /// <summary>Logs a warning, at most once a minute.</summary>
    private void Warn(string problem)
    {
        if (!Timers.IsTimerActive(nameof(Warn)))
        {
            _log.Warning("The audit log lacks entries: {0}", problem);
            Timers.StartSingleTimer(nameof(Warn), new WarningIntervalOver(), WarningInterval);
        }
    }

    private sealed record WarningIntervalOver;
}

/// <summary>Gives an <see cref="AuditActor"/> the function that writes to its topic.</summary>
internal sealed record SetAuditWriter(Action<Produce> Write);
