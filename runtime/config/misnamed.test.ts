import t from 'tap';
import { findMisnamed } from './misnamed.ts';

t.test('findMisnamed recognizes names that Windows and browsers have changed', async (t) => {
  const changed = [
    'trivet.yaml.txt',
    'trivet.yml',
    'Trivet.yaml',
    'TRIVET.YML',
    'trivet.txt',
    'trivet',
    'trivet.yaml.yaml',
    'trivet (1).yaml',
    'trivet(2).yaml.txt',
    'trivet - Copy.yaml',
    'trivet - Kopie.yaml',
    'trivet.yaml.rtf',
  ];
  const others = ['trivet.yaml', 'trivet-a.efi', 'trivet.yaml.bak', 'mytrivet.yaml', 'factory-reset', 'EFI'];
  t.same(findMisnamed('trivet.yaml', [...others, ...changed], false), changed);
  t.same(
    findMisnamed('trivet.yaml', ['TRIVET.YAML', 'trivet.yml'], true),
    ['trivet.yml'],
    'if the right file exists, a name that differs only in case counts as that same file',
  );
  t.same(findMisnamed('factory-reset', ['factory-reset.txt', 'Factory Reset.txt', 'factory'], false), [
    'factory-reset.txt',
    'Factory Reset.txt',
  ]);
  t.same(findMisnamed('user-data', ['user-data.txt', 'user_data', 'userdata2', 'meta-data'], false), [
    'user-data.txt',
    'user_data',
  ]);
});
