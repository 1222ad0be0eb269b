namespace ActorBroker;

/// <summary>The trait that moves a test or a class out of the default tier: <c>[Trait(Tier.Name, Tier.Integration)]</c>.</summary>
internal static class Tier
{
    public const string Name = "Tier";

    /// <summary>Needs node processes or an external program, or takes more than a few seconds.</summary>
    public const string Integration = "Integration";

    /// <summary>A second trait, for the integration tests that every change has to pass. The others run in <c>.ci/full</c>.</summary>
    public const string Gate = "Gate";
}
