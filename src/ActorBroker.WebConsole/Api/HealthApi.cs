using System.ComponentModel;
using ActorBroker.Administration.Doctor;
using ActorBroker.Messages;
using ActorBroker.Sessions.Authorization;
using ActorBroker.WebConsole.Http;
using ActorBroker.WebConsole.Metrics;
using FindingSeverity = ActorBroker.Administration.Doctor.Severity;

namespace ActorBroker.WebConsole.Api;

internal sealed record FindingView(
    FindingSeverity Severity, string Check, string Subject, string Text, string Remedy, string Command,
    [property: Description("What the check means for the data.")] string Meaning);

internal sealed record HealthView(
    [property: Description("The most severe first, at most 20 per check. Absent until the checks have run.")] FindingView[]? Findings,
    [property: Description("The number of findings of each check.")] Dictionary<string, int> Counts);

/// <summary>The findings of <c>actorbroker doctor</c>, without those that name what the caller may not describe.</summary>
internal static class HealthApi
{
    private const int PerCheckMax = 20;
    private static readonly char[] Separators = [' ', ',', ':', ';', '='];

    public static async Task<HealthView> DescribeAsync(ApiCall call)
    {
        if (call.Services.Health.Latest() is not { } findings) return new(null, []);
        var sample = call.Caller.RateLimitedUser is null ? null : await call.SampleAsync();
        var checks = findings.Where(each => sample is null || MaySee(call, sample, each)).OrderBy(each => each.Severity)
            .ToLookup(each => each.Check);

        // Without it, a pasted command would go to a node on the operator's own machine.
        string[] options = ["--bootstrap", call.Services.Host.Node.Advertised[0].ToString()];
        var shown = checks.SelectMany(check => check.Take(PerCheckMax)).Select(each => ViewOf(each.WithOptions(options), options));
        return new(
            [.. shown.OrderBy(each => each.Severity)],
            checks.ToDictionary(check => check.Key, check => check.Count()));
    }

    private static FindingView ViewOf(Finding finding, string[] options) =>
        new(finding.Severity, finding.Check, finding.Subject, finding.Text, finding.Remedy, finding.CommandLine(options),
            finding.Definition.Meaning);

    /// <summary>Whether the caller may see a finding, which was made with the node's permissions. A subject is only a name, so if both a
    /// topic and a group have it, the caller must see both.</summary>
    private static bool MaySee(ApiCall call, Sample sample, Finding finding)
    {
        var (caller, image, subject) = (call.Caller, call.Image, finding.Subject);
        var (isTopic, isGroup) =
            (image.Topic(subject) is not null, sample.States.ContainsKey(subject) || sample.Lags.Contains(subject));
        var named = finding.Text.Split(Separators).Concat(finding.Command).Concat(finding.Ranges.Select(range => range.Topic))
            .Append(subject).Where(image.Topics.ContainsKey);
        return named.All(caller.CanDescribeTopic) && finding.Check switch
        {
            "dead-letters" => caller.MayRead(subject),
            "object-lost" => isTopic && caller.CanDescribeCluster,    // its text has the store's URL
            _ when finding.Check.StartsWith(ConnectorChecks.Prefix, StringComparison.Ordinal) =>
                ConnectorsApi.WorkerGroups(call).All(group => ConnectorsApi.MayRead(call, new(call.Client, group))),
            "long-transaction" =>
                caller.HasPermission(new RequiredPermission(AccessOperation.Describe, ResourceKind.TransactionalId, subject)),

            // Its text is an error message, which can name anything.
            Diagnosis.NotChecked =>
                caller.CanDescribeCluster && image.Topics.Keys.All(caller.CanDescribeTopic) && sample.Groups.All(caller.CanDescribeGroup),
            _ when subject.Length == 0 || image.Nodes.Keys.Any(node => $"{node}" == subject) =>
                caller.CanDescribeCluster && (!isGroup || CanDescribeGroup()),
            _ => isGroup ? CanDescribeGroup() : isTopic,
        };

        bool CanDescribeGroup() =>
            caller.CanDescribeGroup(subject) && sample.Lags[subject].All(each => caller.CanDescribeTopic(each.Partition.Topic));
    }
}
