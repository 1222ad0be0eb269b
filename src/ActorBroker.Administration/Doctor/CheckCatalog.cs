using ActorBroker.Administration.Doctor.Catalog;

namespace ActorBroker.Administration.Doctor;

/// <summary>All checks. <c>doctor</c>, the console, the runbook and the alerts' links come from here.</summary>
internal static class CheckCatalog
{
    public static readonly (string Title, CheckDefinition[] Checks)[] Sections =
    [
        ("Nodes", NodeDefinitions.All),
        ("Disks and stored records", StorageDefinitions.All),
        ("Topics", TopicDefinitions.All),
        ("Consumers and transactions", ConsumerDefinitions.All),
        ("Connectors and tables", ConnectorDefinitions.All),
    ];

    public static readonly IReadOnlyList<CheckDefinition> All = [.. Sections.SelectMany(section => section.Checks)];

    private static readonly Dictionary<string, CheckDefinition> ByName = All.ToDictionary(check => check.Name);

    /// <exception cref="KeyNotFoundException">The catalogue lacks it, which is a bug.</exception>
    public static CheckDefinition Get(string name) => ByName[name];

    /// <summary>A check that a node has named. A node of a later release may know more of them.</summary>
    public static CheckDefinition Reported(string name) => ByName.GetValueOrDefault(name) ?? new(
        name, Severity.Warning, "troubleshooting.md#doctor", "A node of a later release reports a condition that this tool does not know.",
        "Use the tool of that release.");
}
