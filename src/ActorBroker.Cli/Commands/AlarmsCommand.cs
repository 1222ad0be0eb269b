using System.CommandLine;
using System.Text.Json.Nodes;
using ActorBroker.Administration;
using ActorBroker.Administration.Alarms;
using ActorBroker.Cli.Output;

namespace ActorBroker.Cli.Commands;

/// <summary><c>alarms</c></summary>
internal static class AlarmsCommand
{
    public static Command Create(CliIo io) => new("alarms", "List and end the alarms that last until an operator has seen them.")
    {
        List(io),
        Accept(io),
    };

    private static Command List(CliIo io)
    {
        var name = new Argument<string?>("ALARM")
        {
            Description = "An alarm's ID or a kind: show each of its partitions, with the offsets.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        return new Command("list", "Show the open alarms, the oldest first.") { name }.WithAction(io, async context =>
        {
            var shown = Select(await ReadAsync(context), context.Get(name));
            if (shown.Length == 0 && !context.IsJson) context.Report("no alarm is open", []);
            else context.List(context.Get(name) is null ? Overview(shown) : Details(shown), shown, ToJson);
        });
    }

    private static Command Accept(CliIo io)
    {
        var name = new Argument<string>("ALARM") { Description = "An alarm's ID, or a kind for all alarms of that kind." };
        var topic = OptionFactory.Text("--topic", "End it only for this topic.", "TOPIC");
        const string Description = "End an alarm for good. Destroys nothing: data that was set aside stays in the trash.";
        return new Command("accept", Description) { name, topic }.WithAction(io, async context =>
        {
            var sample = await ReadAsync(context);
            var alarms = Select(sample, context.Get(name));
            if (context.Get(topic) is { } only) alarms = Narrow(alarms, only);
            foreach (var alarm in alarms) await context.Admin.AcceptAsync(alarm, sample, context.Cancellation);

            var keepsData = alarms.Any(alarm => alarm.Kind is TrashNames.SetAside or TrashNames.UnknownObjects);
            context.Report(
                $"accepted {MessageFormat.Count(alarms.Length, "alarm")}"
                    + (keepsData ? $". The data stays until you purge it: see `{CommandLine.Name} trash list`" : ""),
                new() { ["accepted"] = alarms.ToJson(alarm => alarm.Id) });
        });
    }

    /// <summary>Warns of the nodes whose alarms are unknown.</summary>
    public static async Task<ClusterSample> ReadAsync(CommandContext context)
    {
        var sample = await ClusterSample.ReadAsync(context.Admin, context.Cancellation);
        if (sample.Metrics.Count == 0)
        {
            throw new CliException("no node reports its alarms to this client; an ActorBroker node does with Describe on the cluster");
        }

        if (sample.Absent.ToArray() is [_, ..] absent)
        {
            await context.Io.Error.WriteLineAsync($"warning: no response from {MessageFormat.Nodes(absent)}, whose alarms are left out");
        }

        return sample;
    }

    /// <summary>A kind without an open alarm selects nothing, so that a script can be repeated.</summary>
    /// <param name="name">Null for all.</param>
    private static Alarm[] Select(ClusterSample sample, string? name)
    {
        var found = Array.FindAll(Alarm.AllOf(sample.Metrics), alarm => name is null || alarm.Id == name || alarm.Kind == name);
        if (found.Length == 0 && sample.Absent.ToArray() is [_, ..] absent)
        {
            var what = name is null ? "no alarm" : "no such alarm";
            throw new CliException($"the nodes that respond have {what}: start {MessageFormat.Nodes(absent)} to see the rest");
        }

        if (found.Length > 0 || name is null || Alarm.Kinds.Contains(name)) return found;

        throw new CliException(Alarm.Kinds.Any(kind => name.StartsWith($"{kind}-", StringComparison.Ordinal))
            ? $"there is no alarm {name}: it has ended, or has got further findings and a new ID. See `{CommandLine.Name} alarms list`"
            : $"'{name}' is neither an ID from `{CommandLine.Name} alarms list` nor one of the kinds {string.Join(", ", Alarm.Kinds)}");
    }

    private static Alarm[] Narrow(Alarm[] alarms, string topic)
    {
        Alarm[] narrowed =
        [
            .. alarms.Where(alarm => alarm.Topics.Contains(topic))
                .Select(alarm => alarm with { Entries = [.. alarm.Entries.Where(entry => entry.Data.Topic == topic)] }),
        ];
        return narrowed.Length > 0
            ? narrowed
            : throw new CliException($"no such alarm concerns topic '{topic}': see `{CommandLine.Name} alarms list`");
    }

    private static TextTable Overview(Alarm[] alarms)
    {
        var table = new TextTable("ID", "SINCE", "NODES", "FINDING");
        foreach (var alarm in alarms) table.Add(alarm.Id, SinceOf(alarm) ?? "", string.Join(',', alarm.Nodes), alarm.Text);

        return table;
    }

    private static TextTable Details(Alarm[] alarms)
    {
        var table = new TextTable("ID", "NODE", "PARTITION", "OFFSETS", "FINDING");
        foreach (var (id, entries) in alarms.Select(alarm => (alarm.Id, alarm.Entries)))
        {
            foreach (var entry in entries)
            {
                var subject = entry.Range is { } range ? $"{range.Topic}-{range.Partition}" : entry.Data.Topic;
                table.Add(id, entry.Node, subject, entry.Range?.Offsets ?? "", entry.Data.Text);
            }
        }

        return table;
    }

    private static JsonObject ToJson(Alarm alarm) => new()
    {
        ["id"] = alarm.Id,
        ["kind"] = alarm.Kind,
        ["since"] = SinceOf(alarm),
        ["finding"] = alarm.Text,
        ["entries"] = alarm.Entries.ToJson(entry => new JsonObject
        {
            ["node"] = entry.Node.Value,
            ["topic"] = entry.Data.Topic.Length > 0 ? entry.Data.Topic : null,
            ["partition"] = entry.Range?.Partition,
            ["firstOffset"] = entry.Range is { From: >= 0 and var first } ? first : null,
            ["lastOffset"] = entry.Range?.End - 1,
            ["finding"] = entry.Data.Text,
        }),
    };

    private static string? SinceOf(Alarm alarm) => TrashCommand.TimeOf(alarm.Entries[0].Data.AtMs);
}
