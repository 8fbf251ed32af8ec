/** Checks a public key without a crypto library, which the compiler does not have: it also runs in browsers. */

const BASE64 = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/';

/** The curves y² = x³ − 3x + b (mod p) of NIST SP 800-186, each with the DER that precedes the coordinates of a point (RFC 5480). */
const CURVES = [
  {
    header: '3059301306072a8648ce3d020106082a8648ce3d03010703420004',
    p: 2n ** 256n - 2n ** 224n + 2n ** 192n + 2n ** 96n - 1n,
    b: 0x5ac635d8aa3a93e7b3ebbd55769886bc651d06b0cc53b0f63bce3c3e27d2604bn,
  },
  {
    header: '3076301006072a8648ce3d020106052b8104002203620004',
    p: 2n ** 384n - 2n ** 128n - 2n ** 96n + 2n ** 32n - 1n,
    b: 0xb3312fa7e23ee7e4988e056be3f82d19181d9c6efe8141120314088f5013875ac656398d8a2ed19d2a85c8edd3ec2aefn,
  },
  {
    header: '30819b301006072a8648ce3d020106052b810400230381860004',
    p: 2n ** 521n - 1n,
    b: 0x51953eb9618e1c9a1f929a21a0b68540eea2da725b99b315f3b8b489918ef109e156193951ec7e937b1652c0bd3bb1bf073573df883d2c34f1ef451fd46b503f00n,
  },
] as const;

/** The DER before the key itself, for Ed25519 (RFC 8410) and RSA (RFC 3279). Nothing shows a mistyped character after it. */
const OTHER_HEADERS = /^(?:302a300506032b6570032100|30(?:81..|82....)300d06092a864886f70d010101050003)/;

/** Whether base64 holds a whole SubjectPublicKeyInfo of a type that cosign signs with. An elliptic-curve point must be on its curve. */
export function isCosignPublicKey(base64: string): boolean {
  const hex = hexOf(base64);
  if (statedLength(hex) !== hex.length / 2) return false;
  const curve = CURVES.find(({ header }) => hex.startsWith(header));
  if (!curve) return OTHER_HEADERS.test(hex);
  const point = hex.slice(curve.header.length);
  const x = BigInt(`0x${point.slice(0, point.length / 2)}`);
  const y = BigInt(`0x${point.slice(point.length / 2)}`);
  return (x ** 3n - 3n * x + curve.b - y ** 2n) % curve.p === 0n;
}

function hexOf(base64: string): string {
  const bits = [...base64.replaceAll('=', '')].map((one) => BASE64.indexOf(one).toString(2).padStart(6, '0')).join('');
  return (bits.match(/.{8}/g) ?? []).map((byte) => Number.parseInt(byte, 2).toString(16).padStart(2, '0')).join('');
}

/** The bytes that a DER value says it has, with its tag and its length. */
function statedLength(hex: string): number {
  const first = Number.parseInt(hex.slice(2, 4), 16);
  if (first < 0x80) return 2 + first;
  const lengthBytes = first - 0x80;
  return 2 + lengthBytes + Number.parseInt(hex.slice(4, 4 + 2 * lengthBytes), 16);
}
