using ActorBroker.Persistence;
using ActorBroker.Persistence.Journal;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Event;
using Akka.Hosting;
using Akka.Persistence.Hosting;
using Microsoft.Extensions.Configuration;

namespace ActorBroker.Hosting;

/// <summary>The broker as the event store of an application that hosts its actor system with Akka.Hosting.</summary>
public static class PersistenceHostingExtensions
{
    private const string PluginName = "actorbroker";

    /// <summary>Makes the broker the default journal and snapshot store, and enables <see cref="BrokerReadJournal"/>. Call it before the
    /// steps that start persistent actors.</summary>
    /// <param name="name">The topics are <c>NAME.events</c>, <c>NAME.deletions</c> and <c>NAME.snapshots</c>, created on first use.</param>
    /// <param name="contactPoints">Comma-separated bootstrap servers. If null, uses those of the HOCON, an embedded node, or
    /// <c>ConnectionStrings:kafka</c>.</param>
    /// <param name="journal">Adds event adapters, or a health check.</param>
    public static AkkaConfigurationBuilder WithActorBrokerPersistence(
        this AkkaConfigurationBuilder builder, string name, string? contactPoints = null,
        Action<AkkaPersistenceJournalBuilder>? journal = null)
    {
        AddPlugins(builder, PluginName, name, journal);
        if (contactPoints is not null)
        {
            builder.AddHocon($"{ClientConfiguration.ContactPoints} = [{ClientConfiguration.Quote(contactPoints)}]", HoconAddMode.Prepend);
        }

        return builder;
    }

    /// <summary>Adds a journal, a snapshot store and a read journal that are not the defaults, such as those of cluster sharding. Their
    /// plugin IDs are <c>akka.persistence.journal.IDENTIFIER</c>, <c>akka.persistence.snapshot-store.IDENTIFIER</c> and
    /// <c>akka.persistence.query.journal.IDENTIFIER</c>. All plugins of an actor system use the same brokers.</summary>
    /// <param name="name">The prefix of their topics.</param>
    /// <param name="journal">Adds event adapters, or a health check.</param>
    public static AkkaConfigurationBuilder WithAdditionalActorBrokerPersistence(
        this AkkaConfigurationBuilder builder, string identifier, string name, Action<AkkaPersistenceJournalBuilder>? journal = null)
    {
        ArgumentException.ThrowIfNullOrEmpty(identifier);
        if (identifier == PluginName || !identifier.All(each => char.IsAsciiLetterOrDigit(each) || each is '_' or '-'))
        {
            throw new ArgumentException(
                $"'{identifier}' cannot identify a plugin. Use letters, digits, '_' and '-', and not '{PluginName}'.", nameof(identifier));
        }

        AddPlugins(builder, identifier, name, journal);
        var queries = $"akka.persistence.query.journal.{identifier}";
        return builder
            .AddHocon($"{queries}.write-plugin = akka.persistence.journal.{identifier}", HoconAddMode.Prepend)
            .AddHocon(
                BrokerReadJournal.DefaultConfiguration().GetConfig(BrokerReadJournal.Identifier).MoveTo(queries), HoconAddMode.Append);
    }

    /// <summary>Serializes these types as plain JSON with System.Text.Json, so that consumers, topologies and tables can read the events.
    /// The header <see cref="EventHeaders.Manifest"/> has the type's name, without its namespace. The write of an event that would not
    /// be read back is rejected.</summary>
    /// <exception cref="ArgumentException">Two types have the same name, or one is abstract.</exception>
    public static AkkaConfigurationBuilder WithJsonEvents(this AkkaConfigurationBuilder builder, params Type[] types)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(types);
        if (builder.Setups.OfType<JsonEventTypes>().FirstOrDefault() is not { } known)
        {
            builder.AddSetup(known = new JsonEventTypes());
        }

        foreach (var type in types)
        {
            if (type.IsAbstract)
            {
                throw new ArgumentException($"{type} is abstract. List each type of event.", nameof(types));
            }

            if (!known.ByName.TryAdd(type.Name, type) && known.ByName[type.Name] != type)
            {
                throw new ArgumentException($"{type} and {known.ByName[type.Name]} have the same name. Rename one.", nameof(types));
            }
        }

        return builder.WithCustomSerializer("actorbroker-json", types, system => new JsonEventSerializer(system, known.ByName));
    }

    private static void AddPlugins(
        AkkaConfigurationBuilder builder, string identifier, string name, Action<AkkaPersistenceJournalBuilder>? journal)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(name);
        if (!name.All(each => char.IsAsciiLetterOrDigit(each) || each is '.' or '_' or '-'))
        {
            throw new ArgumentException($"'{name}' cannot begin a topic's name. Use letters, digits, '.', '_' and '-'.", nameof(name));
        }

        var setting = $"akka.persistence.journal.{identifier}.name";
        builder
            .AddHocon($"{setting} = \"{name}\"", HoconAddMode.Prepend)
            .AddHocon($"akka.persistence.snapshot-store.{identifier}.name = \"{name}\"", HoconAddMode.Prepend)
            .WithJournal(new BrokerJournalOptions(identifier), journal)
            .WithSnapshot(new BrokerSnapshotOptions(identifier))
            .AddHocon(BrokerReadJournal.DefaultConfiguration(), HoconAddMode.Append)
            .StartActors((system, registry, services) =>
            {
                ClientConfiguration.ClientOf(system, services.GetService<IConfiguration>());

                // If the journal failed to start instead, entities would only time out.
                _ = new SkippedEvents(system.Settings.Config.GetConfig($"akka.persistence.journal.{identifier}"), name, system.Log);

                // This is no error, because tests replace an application's name in this way.
                if (system.Settings.Config.GetString(setting) is var actual && actual != name)
                {
                    system.Log.Warning(
                        "A later call has replaced the journal '{0}', so its events go to {1}.events. To have both journals, add one with "
                        + nameof(WithAdditionalActorBrokerPersistence) + ".", name, actual);
                }
            });
    }

    /// <summary>Collects the types of all calls, because they share one serializer ID.</summary>
    private sealed class JsonEventTypes : Setup
    {
        public Dictionary<string, Type> ByName { get; } = [];
    }

    private sealed class BrokerJournalOptions(string identifier) : JournalOptions(isDefault: identifier == PluginName)
    {
        public override string Identifier { get; set; } = identifier;

        protected override Config InternalDefaultConfig =>
            BrokerReadJournal.DefaultConfiguration().GetConfig($"akka.persistence.journal.{PluginName}");
    }

    private sealed class BrokerSnapshotOptions(string identifier) : SnapshotOptions(isDefault: identifier == PluginName)
    {
        public override string Identifier { get; set; } = identifier;

        protected override Config InternalDefaultConfig =>
            BrokerReadJournal.DefaultConfiguration().GetConfig($"akka.persistence.snapshot-store.{PluginName}");
    }
}
