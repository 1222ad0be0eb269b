namespace ActorBroker.WebConsole.Http;

/// <summary>The released name of a type's schema in the OpenAPI document, where it differs from the type's name.</summary>
[AttributeUsage(AttributeTargets.Class)]
internal sealed class SchemaNameAttribute(string name) : Attribute
{
    public string Name => name;
}
