using System.Text;
using ActorBroker.Registry.Schemas;
using ActorBroker.Registry.Validation;

namespace ActorBroker.Connect.Tests.Validation;

/// <summary>Validates values in full against a registry that has one schema, with the ID 1.</summary>
internal sealed class OneSchema
{
    private readonly FieldValidator _validator;
    private readonly ValidationBudget _budget = new(TimeProvider.System, TimeSpan.FromMinutes(1), isFirstAttempt: false);

    public OneSchema(string type, string schema)
    {
        var state = new RegistryState()
            .After("text/1", RegistryJson.Write(new SchemaText(type, schema, [])))
            .After("change/1", RegistryJson.Write<RegistryChange>(new VersionAdded("t-value", 1, 1)));
        _validator = new(new(state), new("t", IsKey: false, ChecksData: true, SubjectStrategy.Topic));
    }

    public IReadOnlySet<int> NamedIds => _validator.SchemaIds;

    public string? CheckPlain(ReadOnlySpan<byte> json) => _validator.Check(json, null, _budget)?.Message;

    /// <returns>Null if the data is valid.</returns>
    public string? Check(params byte[] data) => _validator.Check([0, 0, 0, 0, 1, .. data], null, _budget)?.Message;

    public string? Check(string json) => Check(Encoding.UTF8.GetBytes(json));
}
