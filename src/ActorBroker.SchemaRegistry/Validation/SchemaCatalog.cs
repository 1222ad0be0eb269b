using System.Buffers.Text;
using System.Collections.Concurrent;
using ActorBroker.Log;
using ActorBroker.Registry.Schemas;
using ActorBroker.Registry.Schemas.Formats;

namespace ActorBroker.Registry.Validation;

/// <summary>One state of the registry, indexed for validation. Thread-safe.</summary>
internal sealed class SchemaCatalog
{
    private readonly ConcurrentDictionary<string, Subject> _subjects = new(StringComparer.Ordinal);
    private readonly ValidatorCache _validators;

    public SchemaCatalog(RegistryState? state = null)
        : this(state ?? new(), new())
    {
    }

    private SchemaCatalog(RegistryState state, ValidatorCache validators) => (State, _validators) = (state, validators);

    public RegistryState State { get; }

    /// <summary>A later state, which keeps the compiled schemas.</summary>
    public SchemaCatalog With(RegistryState state) => ReferenceEquals(state, State) ? this : new(state, _validators);

    /// <summary>Returns the subject only if <see cref="FindSubject"/> has indexed it, so it takes constant time.</summary>
    public Subject? FindIndexed(string subject) => _subjects.GetValueOrDefault(subject);

    /// <returns>Null if the subject has no versions, or only deleted ones.</returns>
    public Subject? FindSubject(string subject) => FindIndexed(subject)
        ?? (State.VersionsOf(subject, withDeleted: false) is { IsEmpty: false } versions
            ? _subjects.GetOrAdd(subject, new Subject(State, versions))
            : null);

    /// <returns>0 if the registry does not have the schema.</returns>
    public int IdOf(in SchemaTag tag) => tag.Id == 0 ? SchemaGuids.IdsOf(State, tag.Guid).FirstOrDefault()
        : State.Tokens.ContainsKey(tag.Id) ? tag.Id : 0;

    /// <exception cref="RegistryException">The schema cannot be parsed.</exception>
    public IDataValidator ValidatorOf(int id) => _validators.Get(State, State.Text(id));

    /// <summary>The versions of a subject that are not deleted.</summary>
    public sealed class Subject
    {
        private readonly Dictionary<int, SubjectVersion> _byId = [];
        private readonly Dictionary<Guid, SubjectVersion> _byGuid = [];

        public Subject(RegistryState state, IReadOnlyList<SubjectVersion> versions)
        {
            foreach (var version in versions) _byId[version.Id] = _byGuid[SchemaGuids.Of(state.Text(version.Id))] = version;
            Latest = versions[^1];
            LatestType = state.Text(Latest.Id).Type;
        }

        public SubjectVersion Latest { get; }

        public string LatestType { get; }

        public SubjectVersion? Find(in SchemaTag tag) => tag.Id > 0 ? _byId.GetValueOrDefault(tag.Id) : _byGuid.GetValueOrDefault(tag.Guid);

        /// <returns>The ID of the schema that the key or value names; 0 unless it is one of these versions.</returns>
        public int IdOf(in Record record, bool isKey) => Find(SchemaTag.Of(record, isKey))?.Id ?? 0;
    }

    /// <summary>Compiles each schema once, and starts again when the compiled schemas take too much memory.</summary>
    private sealed class ValidatorCache
    {
        /// <summary>A compiled schema takes up to about 50 times the size of its text and references.</summary>
        private const int CharactersMax = 4 * ByteSizes.MiB, CharactersMin = 1000;

        private readonly ConcurrentDictionary<SchemaText, Lazy<IDataValidator>> _compiled = new(ReferenceEqualityComparer.Instance);
        private long _characters;

        public IDataValidator Get(RegistryState state, SchemaText text)
        {
            if (_compiled.TryGetValue(text, out var known)) return known.Value;
            var imports = CandidateSchema.ImportsOf(state, text);
            var characters = Math.Max(CharactersMin, text.Schema.Length + imports.Sum(import => import.Schema.Length));
            if (Interlocked.Add(ref _characters, characters) > CharactersMax)
            {
                _compiled.Clear();
                Volatile.Write(ref _characters, characters);
            }

            return _compiled.GetOrAdd(text, new Lazy<IDataValidator>(() => Compile(text, imports))).Value;
        }

        private static IDataValidator Compile(SchemaText text, List<Import> imports) => CandidateSchema.ParseWith(text, imports) switch
        {
            AvroSchema avro => new AvroValidator(avro),
            ProtobufSchema protobuf => new ProtobufValidator(protobuf, Resolved(text, imports) ?? protobuf),
            var json => new JsonSchemaValidator((JsonSchema)json),
        };

        /// <summary>The parser loads imports such as Google's well-known types only for .proto text, not for a descriptor.</summary>
        private static ProtobufSchema? Resolved(SchemaText text, List<Import> imports) =>
            Base64.IsValid(text.Schema) && ProtoPrinter.Print(text.Schema, imports) is { } printed ? new(printed, imports) : null;
    }
}
