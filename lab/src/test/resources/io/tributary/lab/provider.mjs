// A real OpenID Connect provider on loopback, for SingleSignOnIT.
//   node provider.mjs PACKAGE ISSUER COORDINATOR_PAGE SITE_PAGE
// Each line of input is an order, which is echoed once it holds: "rotate", or a fault of the ID tokens.
import {generateKeyPairSync, randomUUID, sign} from 'node:crypto';
import {createServer} from 'node:http';
import {createInterface} from 'node:readline';
import {pathToFileURL} from 'node:url';

const [library, issuer, coordinatorPage, sitePage] = process.argv.slice(2);
const {default: Provider} = await import(pathToFileURL(library + '/lib/index.js'));

const PEOPLE = {
  ada: {preferred_username: 'ada', groups: ['staff', 'operators']},
  eve: {preferred_username: 'eve', groups: ['stewards']},
  bob: {preferred_username: '<b>bob</b>', groups: ['staff']},
};
const now = () => Math.floor(Date.now() / 1000);
const FAULTS = {
  issuer: () => ({iss: 'https://other.invalid'}),
  audience: () => ({aud: 'other'}),
  nonce: () => ({nonce: 'other'}),
  expired: () => ({iat: now() - 7200, exp: now() - 3600}),
  signature: () => ({}),
  nothing: () => ({}), // signed anew like the others, but valid
};
const newKey = () => generateKeyPairSync('rsa', {modulusLength: 2048}).privateKey;
let fault = '';
let answer = start();

function start() {
  const key = newKey();
  const provider = new Provider(issuer, {
    clients: [
      {client_id: 'coordinator', client_secret: 'a secret: 100%', redirect_uris: [coordinatorPage]},
      {client_id: 'north', token_endpoint_auth_method: 'none', redirect_uris: [sitePage]},
    ],
    jwks: {keys: [{...key.export({format: 'jwk'}), kid: randomUUID()}]},
    cookies: {keys: ['of this test']},
    pkce: {required: () => true},
    claims: {openid: ['sub'], profile: ['preferred_username'], groups: ['groups']},
    features: {devInteractions: {enabled: false}},
    clientBasedCORS: () => false,
    findAccount: (_, accountId) => ({accountId, claims: () => ({sub: accountId, ...PEOPLE[accountId.slice(3)]})}),
  });
  provider.use(async (context, next) => {
    if (context.path.startsWith('/interaction/')) return logIn(provider, context);
    await next();
    if (fault && context.body?.id_token) context.body.id_token = spoil(context.body.id_token, key);
  });
  return provider.callback();
}

async function logIn(provider, context) {
  if (!context.query.login) {
    context.body = '<!doctype html><link rel=icon href=data:,><form><input name=login><button id=log-in>Log in</button></form>';
    return;
  }
  const {params} = await provider.interactionDetails(context.req, context.res);
  const accountId = 'id-' + context.query.login;
  const grant = new provider.Grant({accountId, clientId: params.client_id});
  grant.addOIDCScope(params.scope);
  const result = {login: {accountId}, consent: {grantId: await grant.save()}};
  context.redirect(await provider.interactionResult(context.req, context.res, result));
}

function spoil(token, key) {
  const [header, payload] = token.split('.');
  const claims = {...JSON.parse(Buffer.from(payload, 'base64url')), ...FAULTS[fault]()};
  const signed = `${header}.${Buffer.from(JSON.stringify(claims)).toString('base64url')}`;
  return `${signed}.${sign('sha256', Buffer.from(signed), fault === 'signature' ? newKey() : key).toString('base64url')}`;
}

createServer((request, response) => answer(request, response))
  .listen(new URL(issuer).port, '127.0.0.1', () => console.log('ready'));
for await (const order of createInterface({input: process.stdin})) {
  fault = order in FAULTS ? order : '';
  if (order === 'rotate') answer = start();
  console.log(order);
}
process.exit();
