using System.CommandLine;
using ActorBroker.Administration;
using ActorBroker.Cli.Output;
using ActorBroker.Client;

namespace ActorBroker.Cli.Commands.Groups;

/// <summary><c>groups config GROUP</c></summary>
internal static class GroupsConfigCommand
{
    public static Command Create(CliIo io)
    {
        var name = new Argument<string>("GROUP") { Description = "Name of the group. It need not exist." };
        var sets = OptionFactory.Many("--config", "A setting and its new value; may be repeated.", "NAME=VALUE");
        var deletes = OptionFactory.Many("--delete-config", "Reset a setting to its default; may be repeated.", "NAME");
        return new Command("config", "Show or change a group's settings.") { name, sets, deletes }.WithAction(io, async context =>
        {
            var group = context.Get(name);
            string[] reset = [.. (context.Get(deletes) ?? []).Distinct()];
            var set = Quantities.SettingValuesOf(
                OptionFactory.Settings("--config", context.Get(sets)).Where(pair => !reset.Contains(pair.Key)));
            if (set.Count + reset.Length > 0)
            {
                await context.Admin.AlterGroupConfigsAsync(group, set, reset, ct: context.Cancellation);
                context.Report($"changed group {group}: {string.Join(", ", set.Keys.Concat(reset))}", new() { ["group"] = group });
                return;
            }

            var settings = await context.Admin.DescribeGroupConfigsAsync(group, ct: context.Cancellation);
            var table = new TextTable("SETTING", "VALUE", "SOURCE");
            foreach (var setting in settings)
            {
                table.Add(setting.Name, setting.Value, SourceOf(setting));
            }

            context.List(table, settings, each => new() { ["name"] = each.Name, ["value"] = each.Value, ["source"] = SourceOf(each) });
        });
    }

    private static string SourceOf(ConfigEntry setting) => setting.Source == ConfigSource.BuiltIn ? "default" : "group";
}
