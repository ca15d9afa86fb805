# with: validate ok.yaml -i FILE
inventory: ä
hosts:
  a: { connect: { become_method: pbrun, become_user: "ä ö" } }
  b: { connect: { become_password: größe } }
  c: { connect: { become_password: { env: A, file: /b } } }
  d: { connect: { become_password: { file: größe } } }
  e: { connect: { become_password: { command: "pass {{address}}" } } }
# wrong: unknown-value 4:34
# wrong: wrong-value 4:54
# wrong: wrong-type 5:36
# wrong: wrong-value 6:36
# wrong: wrong-value 7:36
# wrong: wrong-value 8:36
