using ActorBroker.Client.Connectors;

namespace ActorBroker.Connect;

internal static class OffsetsIds
{
    extension(ConnectorDescription description)
    {
        /// <inheritdoc cref="ConnectorContext.OffsetsId"/>
        public string OffsetsId => description.Lineage;
    }
}
