using ActorBroker.Messages.Configuration;

namespace ActorBroker.Security;

/// <summary>broker.security.unsecured-ports: the ports that may serve other machines without a credential.</summary>
internal sealed record UnsecuredPorts(IReadOnlyList<string> Allowed)
{
    public const string Key = "broker.security.unsecured-ports", Variable = "ACTORBROKER_UNSECURED_PORTS";

    /// <summary>The HTTP and ingest ports have no name here: they serve anonymous clients only where the first Kafka listener does.
    /// </summary>
    public const string Kafka = "kafka", Akka = "akka";

    public static UnsecuredPorts Read(SettingsReader security)
    {
        var names = security.OptionalText("unsecured-ports")?.Split([',', ' '], StringSplitOptions.RemoveEmptyEntries) ?? [];
        return names.Except([Kafka, Akka]).Any()
            ? throw security.Wrong("unsecured-ports", $"has an unknown port. Name {Kafka}, {Akka} or both, with a comma.")
            : new(names);
    }

    /// <param name="unsecured">Each port that serves other machines without a credential, and a phrase for its address.</param>
    /// <exception cref="SettingsException">One of them is not allowed to.</exception>
    public void Require(IReadOnlyList<(string Port, string Place)> unsecured)
    {
        if (unsecured.Where(each => !Allowed.Contains(each.Port)).Select(each => each.Place).ToArray() is [_, ..] places)
        {
            var ports = string.Join(',', unsecured.Select(each => each.Port).Distinct());
            throw new SettingsException(
                Key,
                $"Any machine that reaches {string.Join(" or ", places)} could read, write and delete all records without a credential. "
                    + "Secure the node (`actorbroker security init`), or bind 127.0.0.1. If you trust the network, set "
                    + $"{Key} = \"{ports}\", or the environment variable {Variable}={ports}.");
        }
    }
}
