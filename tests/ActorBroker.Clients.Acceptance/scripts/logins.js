// Writes a record to a secured node with each of several credentials, and prints a line for each: "outcome ok", or the error.
// usage: logins.js kafkajs|@platformatic/kafka TOPIC AUTHORITY USER BROKER,MECHANISM,SECRET ...
// The secret is a password, a token, or for the mechanism SSL a file with a certificate and its key.
const fs = require('fs')

const [client, topic, authority, username, ...logins] = process.argv.slice(2)

async function kafkajs (broker, ssl, mechanism, secret) {
  const { Kafka, logLevel } = require(client)
  const sasl = mechanism && { mechanism: mechanism.toLowerCase(), username, password: secret, oauthBearerProvider: async () => ({ value: secret }) }
  const producer = new Kafka({ brokers: [broker], ssl, sasl, logLevel: logLevel.NOTHING, connectionTimeout: 30000, retry: { retries: 1 } }).producer()
  await producer.connect()
  await producer.send({ topic, messages: [{ value: client }] })
}

async function platformatic (broker, tls, mechanism, secret) {
  const { Producer } = await import(require.resolve(client))
  const sasl = mechanism && (mechanism === 'OAUTHBEARER' ? { mechanism, token: secret } : { mechanism, username, password: secret })
  const producer = new Producer({ clientId: 'platformatic', bootstrapBrokers: [broker], tls, sasl, connectTimeout: 30000, retries: 1, retryDelay: 100 })
  await producer.send({ messages: [{ topic, value: Buffer.from(client) }] })
}

const reasons = error => [error.message, error.response?.errorMessage, ...[error.cause, ...error.errors ?? []].filter(Boolean).flatMap(reasons)]

function attempt (login) {
  const [broker, mechanism, secret] = login.split(',')
  const own = mechanism === 'SSL' ? fs.readFileSync(secret) : undefined
  return (client === 'kafkajs' ? kafkajs : platformatic)(broker, { ca: [fs.readFileSync(authority)], cert: own, key: own }, own ? undefined : mechanism, secret)
    .then(() => 'ok', error => reasons(error).join(' ').replaceAll('\n', ' '))
}

Promise.all(logins.map(attempt)).then(outcomes => process.stdout.write(outcomes.map(outcome => `outcome ${outcome}\n`).join(''), () => process.exit(0)))
